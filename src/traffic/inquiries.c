#include "traffic/inquiries.h"

#include "base/clock.h"
#include "base/inquiry.h"
#include "base/log.h"
#include "traffic/kernel/tally.h"
#include "traffic/ondemand/examination.h"

#include <stdlib.h>
#include <string.h>

/* Each takes up to TRIALS_MAX descriptors. */
#define EXAMINATIONS_MAX 8

/* A list of backends ends at this size, because lbstated takes 1 MiB. */
#define BACKENDS_SIZE_MAX (512 * 1024)

struct inquiry {
    struct inquiries *inquiries;
    struct queue link;
    struct ip address;
    struct buffer answer;
    struct json_writer writer; /* Of ANSWER, within its object. */
    struct counters_request reading;
    struct conn_sync_question flows;
    struct examination *examination; /* NULL: none runs. */
};

static void free_inquiry(struct inquiry *inquiry)
{
    inquiry->inquiries->n_open--;
    queue_remove(&inquiry->link);
    buffer_close(&inquiry->answer);
    free(inquiry);
}

static void log_lost(const char *reason)
{
    log_event(LOG_LEVEL_WARNING, "traffic", "Can't answer an inquiry", LOG_TEXT("reason", reason));
}

static void send_answers(struct inquiries *inquiries)
{
    while (!inquiries->answer.is_busy && !queue_empty(&inquiries->answered)) {
        struct inquiry *inquiry =
            queue_object(queue_pop(&inquiries->answered), struct inquiry, link);
        struct error error;

        buffer_close(&inquiries->answer.body);
        inquiries->answer.body = inquiry->answer;
        inquiry->answer = (struct buffer){0};
        free_inquiry(inquiry);
        if (caller_send(&inquiries->answer, &error) != ERROR_NONE) {
            log_lost(error.message);
        }
    }
}

/* An answer isn't sent again: lbstated tells lbctl that none has come. */
static void on_answer_sent(void *data, const json_t *metadata)
{
    (void)metadata;
    send_answers(data);
}

static void finish(struct inquiry *inquiry)
{
    json_write_object_end(&inquiry->writer);
    queue_remove(&inquiry->link);
    queue_push(&inquiry->inquiries->answered, &inquiry->link);
    send_answers(inquiry->inquiries);
}

static void refuse(struct inquiry *inquiry, const char *cause)
{
    json_write_member(&inquiry->writer, "unanswered", cause);
    json_write_member(&inquiry->writer, "remedy", "Try again");
    finish(inquiry);
}

static void write_backends(struct json_writer *w, const struct catalog_record *record,
                           const struct tally *tallies)
{
    json_write_key(w, "backends");
    json_write_object_begin(w);
    for (size_t i = 0; i < record->n_backends && w->buffer->size < BACKENDS_SIZE_MAX; i++) {
        json_write_key(w, record->backends[i].name);
        json_write_object_begin(w);
        json_write_member(w, "health", tally_health(&tallies[i]));
        json_write_integer_member(w, "open_connections", (int64_t)tallies[i].n_open);
        json_write_integer_member(w, "total_connections", (int64_t)tallies[i].n_total);
        json_write_object_end(w);
    }
    json_write_object_end(w);
}

static void write_offer(struct json_writer *w, const struct vip *vip,
                        const struct catalog_record *record)
{
    const char *remedy;
    const char *obstacle = advertisement_get_obstacle(vip, &remedy);

    json_write_member(w, "offer",
                      offer_rank_name(obstacle == NULL ? advertisement_get_rank(vip) : OFFER_NONE));
    json_write_member(w, "offer_reason", log_text_or_empty(obstacle));
    json_write_integer_member(w, "revision", record->revision);
}

static void on_counted(void *data, const struct counts *counts, const char *failure)
{
    struct inquiry *inquiry = data;
    const struct vips *vips = inquiry->inquiries->vips;
    const struct catalog_record *record;
    const struct vip *vip;
    struct tally *tallies;

    if (vips == NULL) {
        free_inquiry(inquiry);
        return;
    }
    record = catalog_find(&vips->catalog, &inquiry->address, NULL);
    vip = vips_find(vips, &inquiry->address);
    if (failure != NULL) {
        refuse(inquiry, failure);
        return;
    }
    if (record == NULL || record->service == NULL || vip == NULL) {
        refuse(inquiry, "It has no rules for the address");
        return;
    }
    tallies = tally_backends(vip_service(vip, record), record->n_backends, counts);
    if (tallies == NULL) {
        refuse(inquiry, "Its lbtrafficd is out of memory");
        return;
    }
    if (vip->advertisement.is_routed) {
        write_offer(&inquiry->writer, vip, record);
    }
    write_backends(&inquiry->writer, record, tallies);
    free(tallies);
    finish(inquiry);
}

static void on_flows_written(void *data)
{
    struct inquiry *inquiry = data;

    if (inquiry->inquiries->vips == NULL) {
        free_inquiry(inquiry);
    } else {
        finish(inquiry);
    }
}

static void on_examined(void *data)
{
    struct inquiry *inquiry = data;

    inquiry->examination = NULL;
    inquiry->inquiries->n_examined--;
    finish(inquiry);
}

static void examine(struct inquiry *inquiry, enum examination_kind kind)
{
    struct inquiries *inquiries = inquiry->inquiries;
    const struct examination_options options = {.loop = inquiries->timer.loop,
                                                .vips = inquiries->vips,
                                                .kind = kind,
                                                .address = inquiry->address,
                                                .writer = &inquiry->writer,
                                                .data = inquiry,
                                                .done = on_examined};
    struct error error;

    if (inquiries->n_examined == EXAMINATIONS_MAX) {
        refuse(inquiry, "Its lbtrafficd runs too many checks");
    } else if (examination_start(&options, &inquiry->examination, &error) != ERROR_NONE) {
        refuse(inquiry, error.message);
    } else {
        inquiries->n_examined++;
        queue_push(&inquiries->examined, &inquiry->link);
    }
}

static const char *text_of(const json_t *object, const char *key)
{
    return log_text_or_empty(json_string_value(json_object_get(object, key)));
}

static void begin(struct inquiries *inquiries, const json_t *item)
{
    const char *question = text_of(item, "question");
    bool is_full = inquiries->n_open == INQUIRIES_MAX + FLOW_INQUIRIES_MAX;
    struct inquiry *inquiry = is_full ? NULL : calloc(1, sizeof *inquiry);

    if (inquiry == NULL) {
        log_lost(is_full ? "Too many are open" : "Out of memory");
        return;
    }
    inquiries->n_open++;
    inquiry->inquiries = inquiries;
    queue_init(&inquiry->link);
    json_writer_init(&inquiry->writer, &inquiry->answer, false);
    json_write_object_begin(&inquiry->writer);
    json_write_integer_member(&inquiry->writer, "id",
                              json_integer_value(json_object_get(item, "id")));
    if (strcmp(question, INQUIRY_FLOWS) == 0) {
        inquiry->flows = (struct conn_sync_question){
            .cursor = json_integer_value(json_object_get(item, "cursor")),
            .writer = &inquiry->writer,
            .data = inquiry,
            .done = on_flows_written};
        conn_sync_ask(inquiries->conn_sync, &inquiry->flows);
    } else if (!ip_parse(text_of(item, "address"), &inquiry->address)) {
        refuse(inquiry, "The inquiry has no address");
    } else if (strcmp(question, INQUIRY_BACKENDS) == 0) {
        inquiry->reading = (struct counters_request){.data = inquiry, .done = on_counted};
        counters_read(inquiries->counters, &inquiry->reading);
    } else if (strcmp(question, INQUIRY_CHECK) == 0) {
        examine(inquiry, EXAMINATION_CHECK);
    } else if (strcmp(question, INQUIRY_VISIT) == 0) {
        examine(inquiry, EXAMINATION_VISIT);
    } else {
        refuse(inquiry, "Its lbtrafficd is too old for this question");
    }
}

static void start_poll(uv_timer_t *timer)
{
    struct inquiries *inquiries = timer->data;
    struct error error;

    buffer_reset(&inquiries->poll.body);
    buffer_append_string(&inquiries->poll.body, "{}");
    if (caller_send(&inquiries->poll, &error) != ERROR_NONE) {
        log_lost(error.message);
        uv_timer_start(timer, start_poll, INQUIRY_RETRY_MS, 0);
    }
}

static void on_polled(void *data, const json_t *metadata)
{
    struct inquiries *inquiries = data;

    for (size_t i = 0; i < json_array_size(metadata); i++) {
        begin(inquiries, json_array_get(metadata, i));
    }
    uv_timer_start(&inquiries->timer, start_poll, json_is_array(metadata) ? 0 : INQUIRY_RETRY_MS,
                   0);
}

int inquiries_open(struct inquiries *inquiries, uv_loop_t *loop, const char *socket,
                   const struct vips *vips, struct counters *counters, struct conn_sync *conn_sync,
                   struct error *error)
{
    /* The lease already logs that lbstated is away, and one of release 0.2.0 refuses every poll. */
    const struct caller_options poll = {.loop = loop,
                                        .socket = socket,
                                        .method = "POST",
                                        .path = "/internal/traffic/inquiries",
                                        .timeout_ms = INQUIRY_POLL_MS,
                                        .quiet_until_us = CLOCK_NEVER_US,
                                        .data = inquiries,
                                        .done = on_polled};
    const struct caller_options answer = {.loop = loop,
                                          .socket = socket,
                                          .method = "POST",
                                          .path = "/internal/traffic/answers",
                                          .timeout_ms = INQUIRY_ANSWER_MS,
                                          .data = inquiries,
                                          .done = on_answer_sent};
    int rv;

    *inquiries = (struct inquiries){.vips = vips, .counters = counters, .conn_sync = conn_sync};
    queue_init(&inquiries->examined);
    queue_init(&inquiries->answered);
    uv_timer_init(loop, &inquiries->timer);
    inquiries->timer.data = inquiries;
    rv = caller_open(&inquiries->poll, &poll, error);
    rv = rv != ERROR_NONE ? rv : caller_open(&inquiries->answer, &answer, error);
    if (rv == ERROR_NONE) {
        uv_timer_start(&inquiries->timer, start_poll, 0, 0);
    }
    return rv;
}

static void free_all(struct queue *queue)
{
    for (struct queue *i = queue->next, *next = i->next; i != queue; i = next, next = i->next) {
        struct inquiry *inquiry = queue_object(i, struct inquiry, link);

        if (inquiry->examination != NULL) {
            examination_cancel(inquiry->examination);
        }
        free_inquiry(inquiry);
    }
}

void inquiries_close(struct inquiries *inquiries)
{
    if (inquiries->vips == NULL) {
        return;
    }
    inquiries->vips = NULL;
    free_all(&inquiries->examined);
    free_all(&inquiries->answered);
    caller_close(&inquiries->answer);
    caller_close(&inquiries->poll);
    uv_close((uv_handle_t *)&inquiries->timer, NULL);
}
