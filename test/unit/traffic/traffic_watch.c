#include "test/unit/traffic/traffic_watch.h"

#include "client/collector.h"
#include "test/lib/cmocka_all.h"
#include "traffic/control/session/reports.h"
#include "traffic/control/update/controller.h"

#include <string.h>

struct vips vips;
static struct collector collector;
static int revision;

static void append_json(struct buffer *to, const char *text)
{
    for (; *text != '\0'; text++) {
        buffer_append_char(to, *text == '\'' ? '"' : *text);
    }
}

void line(const char *kind, const char *network, const char *name, const char *fields)
{
    struct buffer text = {0};

    buffer_printf(&text,
                  "{'revision':%d,'type':'%s','kind':'%s','project':'default','network':'%s',"
                  "'name':'%s'",
                  revision, fields == NULL ? "delete" : "create", kind, network, name);
    if (fields != NULL) {
        buffer_printf(&text, ",'record':{'listen_address':'%s',%s}", name, fields);
    }
    buffer_append_string(&text, "}\n");
    append_json(&collector.input, buffer_string(&text));
    buffer_close(&text);
}

void network(const char *name, const char *fields)
{
    line("network", name, name, fields);
}

void put(const char *kind, const char *fields)
{
    line(kind, "lan", VIP, fields);
}

void mark(const char *type)
{
    buffer_printf(&collector.input, "{\"revision\":%d,\"type\":\"%s\"}\n", revision, type);
}

void expect(const char *transcript)
{
    struct error error;

    assert_int_equal(controller_settle(&vips, &error), ERROR_NONE);
    if (transcript != NULL) {
        assert_string_equal(buffer_string(&world.transcript), transcript);
    }
    buffer_reset(&world.transcript);
}

struct lbstate_watch_event next_event(void)
{
    struct lbstate_watch_event event = {.revision = 0};
    struct lbstate_error failure;

    if (collector_next(&collector, &event, &failure) != LBSTATE_OK) {
        fail_msg("%s", failure.message);
    }
    event.history = collector.history;
    return event;
}

void deliver(const char *transcript)
{
    struct lbstate_watch_event event;

    mark("progress");
    revision++;
    do {
        event = next_event();
        catalog_apply(&vips.catalog, &event);
    } while (event.type != 0);
    expect(transcript);
}

void finish_commit(const char *failure, const char *transcript)
{
    world.forwarding.on_committed(&vips, world.n_commits, failure);
    expect(transcript);
}

void assert_has(struct buffer *body, const char *part)
{
    struct buffer wanted = {0};

    append_json(&wanted, part);
    if (strstr(buffer_string(body), buffer_string(&wanted)) == NULL) {
        fail_msg("%s lacks %s", body->data, wanted.data);
    }
    buffer_close(&wanted);
    buffer_close(body);
}

void assert_lease_has(const char *part)
{
    struct buffer body = {0};

    reports_write_lease(&vips, "serving", &body);
    vips.has_news = false;
    assert_has(&body, part);
}

int set_up(void **state)
{
    struct error error;

    world = (struct traffic_world){.adopted = *state};
    collector = (struct collector){.needs_all = true, .size_max = SIZE_MAX};
    collector_begin(&collector);
    strcpy(collector.stream_history, "h");
    revision = 1;
    return controller_open(&vips, NULL, &(struct host_view){.readings = &world.readings}, &error);
}

int tear_down(void **state)
{
    (void)state;
    controller_close(&vips);
    controller_free(&vips);
    collector_close(&collector);
    buffer_close(&world.transcript);
    return 0;
}

struct frame frame_from(uint64_t member_id, enum claim_priority priority)
{
    return (struct frame){.kind = FRAME_CLAIM,
                          .address = world_ip(VIP),
                          .sender.bytes[5] = 1,
                          .is_private = true,
                          .speaker.member_id = member_id,
                          .priority = priority};
}

void yield_to(uint64_t member_id, const char *transcript)
{
    const struct frame frame = frame_from(member_id, PRIORITY_STAND_IN);

    assert_true(world_release(&frame.address));
    world.link.on_yielded(&vips, &frame);
    expect(transcript);
}

void tick(struct silence silence, const char *transcript)
{
    world.silence = silence;
    world.link.on_silence(&vips);
    expect(transcript);
}

struct silence gone_for(uint64_t ms)
{
    return (struct silence){.daemon_ms = ms,
                            .voice_ms = ms,
                            .asks_kernel = true,
                            .kernel_ms = ms,
                            .is_private = true,
                            .speaker.revision = 1};
}
