---
# Asks all nodes of the group, also those outside --limit. The first line of an answer is:
#   member   of a cluster with a quorum; a line NAME,STATE follows for each member
#   single   a server with records, in no cluster
#   empty    a server without records, in no cluster
#   absent   lbstated has never run here
# A node that gives no such answer may be a member.
- name: Look for the cluster
  ansible.builtin.shell: |
    if ! command -v lbctl >/dev/null && [ ! -e /var/lib/lbstate ]; then
        echo absent
    elif members=$(lbctl cluster list --format csv --columns ns 2>&1); then
        printf 'member\n%s\n' "$members"
    elif [ "${members#*not clustered}" != "$members" ]; then
        networks=$(lbctl network list --all-projects --format csv) || exit
        if [ -n "$networks" ]; then echo single; else echo empty; fi
    else
        echo "$members" >&2
        exit 1
    fi
  # With run_once, an unreachable node would end the play.
  loop: "{{ lbstate_nodes if inventory_hostname == ansible_play_batch[0] else [] }}"
  delegate_to: "{{ item }}"
  register: lbstate_questions
  ignore_unreachable: true
  failed_when: false
  changed_when: false
  check_mode: false

- name: Share the answers
  ansible.builtin.set_fact:
    lbstate_survey: "{{ lbstate_questions.results }}"
  run_once: true

- name: Refuse to form a second cluster
  ansible.builtin.fail:
    msg: >-
      No node reaches a cluster with a quorum, but these nodes may belong to one. Start or repair them.
      {% for node in lbstate_unknown %}{{ node.item }}: {{ node.stderr | default(node.msg, true) }} {% endfor %}
  when: lbstate_members | length == 0 and lbstate_unknown | length > 0
  run_once: true

- name: Refuse nodes of different clusters
  ansible.builtin.fail:
    msg: The group {{ lbstate_group }} has nodes of different clusters. Compare `lbctl cluster list` on them.
  when: lbstate_members | map(attribute='stdout') | map('regex_replace', ',.*', '') | unique | length > 1
  run_once: true

- name: Refuse to form the cluster without its records
  ansible.builtin.fail:
    msg: "{{ lbstate_contact }} has records, so it must form the cluster. Include it in the run."
  when: lbstate_members | length == 0 and lbstate_contact not in ansible_play_batch
  run_once: true

- name: Make the node a member
  ansible.builtin.include_tasks: join.yml
  when: lbstate_own_answer.stdout | default('') in ['single', 'empty', 'absent']
