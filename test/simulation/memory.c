#include "test/simulation/memory.h"

#include "test/simulation/raft_interface.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define HEAP_SIZE ((size_t)64 << 20)

/* cowsql reads a byte of a pointer through the wrong member of a union. So the low bytes of
 * addresses must be the same in each process, or a seed wouldn't reproduce. */
#define HEAP_ALIGNMENT ((size_t)1 << 16)

#define ORDER_MIN  4
#define N_ORDERS   27
#define FREED_BYTE 0xdd /* Makes a use after free visible. */

/* Precedes 2^order bytes. */
struct block {
    struct block *next_free;
    unsigned order;
    bool is_used;
} __attribute__((aligned(16)));

struct memory {
    char *heap;
    size_t used_size;
    struct block *free_blocks[N_ORDERS];
    char *variables; /* Their values while another node runs. */
};

/* The bounds of the section in which hooks.h puts the thread-local variables. */
extern char variables_begin[] __asm__("__start_node_variables");
extern char variables_end[] __asm__("__stop_node_variables");

static size_t variables_size;
static char *initial_variables;
static struct memory memories[NODES_MAX];
static struct memory *current = memories;

static void *allocate(struct memory *memory, size_t size)
{
    unsigned order = ORDER_MIN;
    struct block *block;

    assert(size < HEAP_SIZE);
    while ((size_t)1 << order < size) {
        order++;
    }
    block = memory->free_blocks[order];
    if (block != NULL) {
        memory->free_blocks[order] = block->next_free;
    } else {
        block = (void *)(memory->heap + memory->used_size);
        memory->used_size += sizeof *block + ((size_t)1 << order);
        assert(memory->used_size <= HEAP_SIZE);
    }
    *block = (struct block){.order = order, .is_used = true};
    return memset(block + 1, 0, (size_t)1 << order);
}

static void *heap_malloc(void *data, size_t size)
{
    (void)data;
    return allocate(current, size);
}

static void *heap_calloc(void *data, size_t n, size_t size)
{
    return heap_malloc(data, n * size);
}

static void heap_free(void *data, void *pointer)
{
    struct block *block;

    (void)data;
    if (pointer == NULL) {
        return;
    }
    block = (struct block *)pointer - 1;
    if ((uintptr_t)block - (uintptr_t)current->heap >= current->used_size || !block->is_used) {
        world_fail("crash: the engine frees memory that isn't allocated");
        return;
    }
    memset(pointer, FREED_BYTE, (size_t)1 << block->order);
    block->is_used = false;
    block->next_free = current->free_blocks[block->order];
    current->free_blocks[block->order] = block;
}

static void *heap_realloc(void *data, void *pointer, size_t size)
{
    void *moved = heap_malloc(data, size);

    if (pointer != NULL) {
        size_t old_size = (size_t)1 << ((struct block *)pointer - 1)->order;

        memcpy(moved, pointer, old_size < size ? old_size : size);
        heap_free(data, pointer);
    }
    return moved;
}

static char *copy_variables(void)
{
    char *copy = malloc(variables_size);

    assert(copy != NULL);
    return memcpy(copy, variables_begin, variables_size);
}

void memory_init(void)
{
    static struct raft_heap heap = {
        .malloc = heap_malloc, .free = heap_free, .calloc = heap_calloc, .realloc = heap_realloc};

    variables_size = (uintptr_t)variables_end - (uintptr_t)variables_begin;
    initial_variables = copy_variables();
    for (unsigned i = 0; i < NODES_MAX; i++) {
        memories[i].variables = copy_variables();
        memories[i].heap = aligned_alloc(HEAP_ALIGNMENT, HEAP_SIZE);
        assert(memories[i].heap != NULL);
    }
    raft_heap_set(&heap);
}

void memory_reset(const struct node *node)
{
    memory_enter(node);
    current->used_size = 0;
    memset(current->free_blocks, 0, sizeof current->free_blocks);
    memcpy(variables_begin, initial_variables, variables_size);
}

void memory_enter(const struct node *node)
{
    if (current != &memories[node->slot]) {
        memcpy(current->variables, variables_begin, variables_size);
        current = &memories[node->slot];
        memcpy(variables_begin, current->variables, variables_size);
    }
}

void *memory_allocate(const struct node *node, size_t size)
{
    return allocate(&memories[node->slot], size);
}
