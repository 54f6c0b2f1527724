#include "traffic/probes/probe_tools.h"

#include "traffic/probes/probe_hosts.h"
#include "traffic/probes/probe_udp.h"

#include <assert.h>
#include <stdlib.h>

bool probe_tools_init(struct probe_tools *tools, uv_loop_t *loop)
{
    *tools =
        (struct probe_tools){.loop = loop, .hosts = probe_hosts_new(loop), .streams.loop = loop};
    response_drain_init(&tools->response_drain, loop);
    tools->udp =
        tools->hosts == NULL
            ? NULL
            : udp_prober_new(loop, (struct probe_source){.translator = &tools->translator});
    if (tools->udp == NULL) {
        probe_hosts_free(tools->hosts);
    }
    return tools->udp != NULL;
}

void probe_tools_close(struct probe_tools *tools)
{
    assert(tools->senders.n_entries == 0);
    response_drain_close(&tools->response_drain);
    hash_table_close(&tools->senders);
    tls_thread_stop(tools->tls_thread);
    probe_settings_close(&tools->settings);
    udp_prober_free(tools->udp);
    probe_hosts_free(tools->hosts);
    route_lookup_close(tools->route_lookup);
    probe_translator_close(&tools->translator);
    detours_close(&tools->detours);
}

bool probe_tools_open_route_lookup(struct probe_tools *tools)
{
    struct error error;

    return tools->route_lookup != NULL ||
           route_lookup_open(&tools->route_lookup, &error) == ERROR_NONE;
}

struct probe_sender *probe_tools_take_sender(struct probe_tools *tools, const struct ip *address)
{
    struct probe_sender *sender = hash_table_object(
        hash_table_find(&tools->senders, address, sizeof *address), struct probe_sender, entry);

    if (sender == NULL) {
        sender = calloc(1, sizeof *sender);
        if (sender == NULL) {
            return NULL;
        }
        sender->source = (struct probe_source){*address, &tools->translator};
        sender->since_ms = uv_now(tools->loop);
        sender->udp = udp_prober_new(tools->loop, sender->source);
        if (sender->udp == NULL) {
            free(sender);
            return NULL;
        }
        hash_table_add(&tools->senders, &sender->entry, &sender->source.address, sizeof *address);
    }
    sender->n_users++;
    return sender;
}

void probe_tools_release_sender(struct probe_tools *tools, struct probe_sender *sender)
{
    if (sender != NULL && --sender->n_users == 0) {
        hash_table_remove(&tools->senders, &sender->entry);
        udp_prober_free(sender->udp);
        free(sender);
    }
}
