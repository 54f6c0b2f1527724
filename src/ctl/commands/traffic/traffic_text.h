/* traffic_text.h - the parts of a line that `lbctl status` and the commands `info` share. */
#ifndef LBSTATE_CTL_TRAFFIC_TEXT_H
#define LBSTATE_CTL_TRAFFIC_TEXT_H

#include "base/buffer.h"
#include "ctl/ctl.h"
#include "entity/traffic_status.h"

#include <jansson.h>

/* Appends the text of the member KEY of OBJECT, escaped for a terminal. */
void traffic_text_member(struct buffer *out, const json_t *object, const char *key);

/* Appends the name MEMBER, or "this server". */
void traffic_text_name(struct buffer *out, const char *member);

/* Appends the network and the address, after the project unless that is the default. */
void traffic_text_place(struct buffer *out, const struct held_address *place);

/* Appends LEAD and TIME_S, which is in seconds since 1970, as "2026-12-25 18:17:26 UTC". */
void traffic_text_time(struct buffer *out, const char *lead, int64_t time_s);

/* Appends " for port 443" for a target that has the check of that port's own keys; nothing for 0. */
void traffic_text_check(struct buffer *out, int64_t listen_port);

/* Appends since when a target has its status, and the REASON unless it is "". */
void traffic_text_transition(struct buffer *out, int64_t since_s, const char *reason);

/* Appends the holder MEMBER and since when it holds the address, or that it is stranded. */
void traffic_text_holder(struct buffer *out, const char *member, int64_t since_s, bool is_stranded);

/* Appends "; n1 stands in", unless MEMBER is "". */
void traffic_text_stand_in(struct buffer *out, const char *member);

/* Appends the line "Holder: ..." for the members "holder" and "stand_in" of INFO. */
void traffic_text_holder_line(struct buffer *out, const json_t *info);

/* Appends the line "Open connections: ..." for INFO, unless an earlier release has answered. */
void traffic_text_move_line(struct buffer *out, const json_t *info);

/* Appends a line for each timeout of flows that CONFIG sets. CONFIG may be NULL. */
void traffic_text_timeouts(struct buffer *out, json_t *config);

/* Prints and closes TEXT, which is escaped already. */
int traffic_text_print(struct ctl *ctl, struct buffer *text, struct lbstate_error *error);

#endif
