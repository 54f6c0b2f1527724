/* fault_kinds.h - what each kind of fault does to a cluster. */
#ifndef LBSTATE_TEST_TORTURE_FAULT_KINDS_H
#define LBSTATE_TEST_TORTURE_FAULT_KINDS_H

#include "test/torture/faults.h"

#define FAULT_KINDS        26
#define FAULT_TARGETS_SIZE 32

enum fault_flag {
    FAULT_OF_LEADER = 1, /* Half of the time. */
    FAULT_OF_MANY = 2,   /* A minority, rather than one. */
    FAULT_OF_ALL = 4,
    FAULT_TURNS_AWAY = 8, /* The node may answer that it isn't ready. */
    FAULT_WITH_DOWN = 16, /* Half of the time while another node is down. */
    FAULT_IS_RARE = 32,   /* It takes long. */
    FAULT_OF_THREE = 64,  /* It needs three nodes. */
    FAULT_IS_LONG =
        128, /* It outlasts the timeouts of links, and the room that the engine has in reserve. */
    FAULT_OF_DISK = 256,      /* The nodes need disks of their own. */
    FAULT_OF_NAMES = 512,     /* The nodes need host names. */
    FAULT_WITH_OTHERS = 1024, /* It needs records that nobody changes (others.h). */
    FAULT_OF_DAMAGE = 2048,
};

/* What is to be broken. */
struct fault_order {
    char targets[FAULT_TARGETS_SIZE]; /* Numbers of nodes with commas between them. */
    unsigned target;                  /* The first of them. */
    unsigned leader;
    unsigned down;  /* A node that is to be down as well; 0: none. */
    int64_t end_us; /* Of the run: what takes long is cut short then. */
};

struct fault {
    const char *name;
    unsigned flags;
    /* Returns as nodes_kill(). */
    int (*run)(struct faults *faults, const struct fault *fault, const struct fault_order *order);
};

extern const struct fault fault_kinds[FAULT_KINDS];

/* Tells that something isn't as it should be. */
void fault_wrong(struct faults *faults, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Until END_US at most. */
void fault_pass_time(int64_t ms, int64_t end_us);

/* True once writes are acknowledged again. */
bool fault_wait_acknowledged(struct faults *faults);

#endif
