#!/bin/bash
# Completion for bash and zsh: every command and option of every verb's --help is
# offered, and names of records where they can stand. Lists are made up here; all
# else is asked of the lbctl of this build.
#
# The questions to the completion are collected in a file of lines `ask WORD...`,
# which each shell reads in one process with a function ask() of its own, and the
# answers are compared at the end. The helps are asked of lbctl once and kept. All
# this is because starting a process for each would take minutes.
set -u
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"
# shellcheck source=test/lib/help.bash
. "$top/test/lib/help.bash"
export LBCTL HELP_DIR=$work/helps
mkdir "$HELP_DIR"
n_verbs=0
n_questions=0

shells=bash
if has_tool zsh; then
    shells="bash zsh"
fi

# Both shells take this for lbctl.
lbctl_of_test='lbctl() {
    local IFS=" " file
    case " $* " in
    *" --help "*)
        file=$HELP_DIR/${*// /_}
        [[ -e $file ]] || "$LBCTL" "$@" >"$file"
        printf "%s\n" "$(<"$file")"
        ;;
    *" project list "*) printf "%s\n" "default (current)" web ;;
    *" remote list "*) printf "%s\n" "local (current)" prod ;;
    *" --remote prod trust list "*) printf "%s\n" alice bob ;;
    *" trust list-tokens "*) printf "%s\n" carol ;;
    *" host list --all-projects "*) printf "%s\n" 10.0.0.1 10.1.0.1 ;;
    *" host list "*) printf "%s\n" 10.0.0.1 fd00::1 ;;
    *" lb port list ovn0 192.0.2.1 "* | *" lb port list 192.0.2.1 "*) printf "%s\n" tcp:80 udp:53 ;;
    *" cluster list "*) printf "%s\n" n1 n2 ;;
    *" --project odd network list "*) printf "%s\n" 10.9.9.9 ;;
    *" lb list 10.9.9.9 "*) printf "%s\n" 10.9.9.1 ;;
    *" lb list --format "*) printf "%s\n" 192.0.2.1 198.51.100.1 ;;
    *" network list "*) printf "%s\n" ovn0 UPLINK ;;
    *" address list ovn0 "*) printf "%s\n" 198.18.0.8 ;;
    *" forward list ovn0 "* | *" net fwd list ovn0 "*) printf "%s\n" 198.18.0.7 ;;
    *" load-balancer list ovn0 "* | *" lb list ovn0 "*) printf "%s\n" 192.0.2.1 2001:db8::1 ;;
    *" lb show ovn0 192.0.2.1 " | *" lb show 192.0.2.1 " | *" load-balancer show ovn0 192.0.2.1 ")
        printf "%s\n" "config:" "  healthcheck: \"true\"" "  user.team: a" "backends:" "- name: b1" \
            "  description: \"\"" "- name: \"10.0.0.1:80\"" "ports:" "- description: \"\""
        ;;
    *" network show ovn0 " | *" config show ") printf "%s\n" "config:" "  user.a: b" "name: ovn0" ;;
    *) "$LBCTL" "$@" ;;
    esac
}'
eval "$lbctl_of_test"
. "$top/contrib/completion/lbctl.bash"
unset -f _get_comp_words_by_ref __ltrim_colon_completions 2>/dev/null

# Both print a line "SHELL: WORD...: OFFERED" for each that starts with the last word.
bash_answers() {
    local COMP_WORDS COMP_CWORD COMPREPLY offered
    ask() {
        COMP_WORDS=("$@")
        COMP_CWORD=$(($# - 1))
        COMPREPLY=()
        _lbctl
        for offered in "${COMPREPLY[@]}"; do
            [[ -z $offered || $offered != "${*: -1}"* ]] || printf '%s\n' "bash: $*: $offered"
        done
    }
    . "$1"
}

zsh_answers() {
    zsh -f -c "$lbctl_of_test"'
        compadd() {
            local list=no suffix=
            while [[ $1 == -* ]]; do
                [[ $1 == -a ]] && list=yes
                [[ $1 == -S* ]] && suffix=${1#-S}
                shift
                [[ $1 == --* ]] && break
            done
            if [[ $list == yes ]]; then print -rl -- ${^${(P)1}}$suffix; else print -rl -- "$@"; fi
        }
        _describe() { print -rl -- ${${(P)2}%%:*} }
        _files() { print FILES }
        ask() {
            local -a words
            local CURRENT=$# offered
            words=("$@")
            for offered in ${(f)"$(. "$completion")"}; do
                [[ $offered != ${(b)@[-1]}* ]] || print -r -- "zsh: $*: $offered"
            done
        }
        completion=$1
        . "$2"' zsh "$top/contrib/completion/_lbctl" "$1"
}

# expect "OFFERED..." WORD... : exactly these, in any order, start with the last word.
expect() {
    local shell offered wanted=$1
    shift
    n_questions=$((n_questions + 1))
    { printf ask && printf ' %q' "$@" && echo; } >>"$work/questions"
    for shell in $shells; do
        for offered in $wanted; do
            printf '%s\n' "$shell: $*: $offered" >>"$work/wanted"
        done
    done
}

# All of the verb WORD... and of those below it, as --help tells them.
check_verb() {
    local commands options example command
    read_help "$@"
    n_verbs=$((n_verbs + 1))
    expect "${options[*]}" "$@" --
    if ((${#commands[@]} > 0)); then
        expect "${commands[*]}" "$@" ""
    fi
    for command in "${commands[@]}"; do
        # All commands stand behind help once more.
        [[ $command == help ]] || check_verb "$@" "$command"
    done
}

check_verb lbctl
expect "network" lbctl n
expect "network" lbctl help n
expect "list list-allocations list-leases load-balancer" lbctl help network l
expect "ovn0 UPLINK" lbctl lb list ""
expect "198.18.0.8" lbctl address info ovn0 ""
expect "healthcheck.port=" lbctl network address set ovn0 198.18.0.8 healthcheck.p
expect "198.18.0.7" lbctl forward show ovn0 ""
expect "ovn0 UPLINK" lbctl network show ""
expect "ovn0" lbctl lb show o
expect "192.0.2.1 2001:db8::1" lbctl lb show ovn0 ""
expect "2001:db8::1" lbctl --timeout 3 load-balancer backend add ovn0 200
expect "192.0.2.1" lbctl lb port remove ovn0 19
expect "198.18.0.7" lbctl network forward show ovn0 ""
expect "198.18.0.7" lbctl net fwd port add ovn0 ""
expect "192.0.2.1 2001:db8::1" lbctl network load-balancer port add ovn0 ""
expect "192.0.2.1 2001:db8::1" lbctl lb delete ovn0 192.0.2.9 ""
expect "ovn0 UPLINK" lbctl network delete ovn1 ""
expect "default web" lbctl project switch ""
expect "default web" lbctl project edit ""
expect "default web" lbctl --project ""
expect "table compact csv markdown json yaml" lbctl network list -f ""
expect "ovn0 UPLINK" lbctl --socket /x --project=web network get ""
expect "" lbctl network create ""
expect "b1 10.0.0.1:80" lbctl lb backend drain ovn0 192.0.2.1 ""
expect "b1 10.0.0.1:80" lbctl lb connections ovn0 192.0.2.1 --backend ""
expect "b1" lbctl network load-balancer backend weight ovn0 192.0.2.1 b
expect "" lbctl lb backend weight ovn0 192.0.2.1 b1 ""
expect "10.0.0.1 fd00::1" lbctl host list ""
expect "fd00::1" lbctl host drain --wait f
expect "10.0.0.1 10.1.0.1" lbctl host enable --all-projects ""
expect "--wait" lbctl host enable 10.0.0.1 --w
expect "" lbctl host wait 10.0.0.1 ""
expect "tcp: udp:" lbctl lb port add ovn0 192.0.2.1 ""
expect "tcp:80 udp:53" lbctl lb port remove ovn0 192.0.2.1 ""
expect "target_backend= target_port=" lbctl lb port set ovn0 192.0.2.1 tcp:80 t
expect "weight=" lbctl lb backend set ovn0 192.0.2.1 b1 w
expect "b1 10.0.0.1:80" lbctl lb port add ovn0 192.0.2.1 tcp:80 ""
expect "b1 10.0.0.1:80" lbctl lb port add ovn0 192.0.2.1 tcp 80 ""
expect "traffic.mode= traffic.balance= traffic.slow_start= traffic.affinity= traffic.affinity_timeout= traffic.allow= traffic.other_ports= traffic.prefix_length= traffic.port_reuse= traffic.local_checks= traffic.withdraw= traffic.react= traffic.self_test= traffic.watch_clients= traffic.close_offline= traffic.keep_connections= traffic.idle_timeout= traffic.udp_timeout= traffic.source= traffic.source_pool= traffic.preserve_source= traffic.staged= traffic.with= traffic.prefer=" lbctl lb set ovn0 192.0.2.1 user.a=b t
expect "healthcheck.interval=" lbctl lb create ovn0 192.0.2.9 --port tcp:80 healthcheck.int
expect "target_address= traffic.allow= traffic.prefix_length= traffic.port_reuse= traffic.keep_connections= traffic.idle_timeout= traffic.udp_timeout= traffic.source= traffic.preserve_source= traffic.staged= traffic.with= traffic.prefer=" lbctl forward set ovn0 198.18.0.7 ""
expect "ipv6.routes=" lbctl network create lan --type lan ipv6.r
expect "cluster.max_voters= cluster.max_standby=" lbctl config set cluster.m
expect "limits.networks=" lbctl project set web l
expect "healthcheck user.team" lbctl lb unset ovn0 192.0.2.1 ""
expect "user.team" lbctl lb get ovn0 192.0.2.1 u
expect "healthcheck.timeout" lbctl lb get ovn0 192.0.2.1 healthcheck.ti
expect "user.a" lbctl network unset ovn0 user.b ""
expect "user.a" lbctl config unset user.b ""
expect "n1 n2" lbctl lb move ovn0 192.0.2.1 ""
expect "n1 n2" lbctl forward move 2001:db8::1 ""
expect "" lbctl address move 192.0.2.1 n1 ""
expect "ovn0 UPLINK 192.0.2.1 198.51.100.1" lbctl lb backend add ""
expect "ovn0 UPLINK" lbctl lb create ""
expect "" lbctl lb info 192.0.2.1 ""
expect "198.51.100.1" lbctl lb delete 192.0.2.1 198
expect "b1 10.0.0.1:80" lbctl lb backend drain 192.0.2.1 ""
expect "b1 10.0.0.1:80" lbctl lb connections 192.0.2.1 --backend ""
expect "tcp:80 udp:53" lbctl lb port remove 192.0.2.1 ""
expect "healthcheck user.team" lbctl lb unset 192.0.2.1 ""
expect "10.9.9.1" lbctl --project odd lb info 10.9.9.9 ""
expect "PUT POST PATCH" lbctl query -X P
expect "local prod" lbctl --remote ""
expect "local prod" lbctl remote switch ""
expect "" lbctl remote add ""
expect "alice bob" lbctl --remote prod trust remove ""
expect "restricted=" lbctl trust set bob r
expect "carol" lbctl trust revoke-token ""
expect "" lbctl trust add ""
expect "client read-only registration metrics" lbctl trust add bob --type ""
expect "default web" lbctl trust add bob --projects ""

for shell in $shells; do
    "${shell}_answers" "$work/questions" >>"$work/offered"
done
# "-": wanted and not offered; "+": offered and not wanted.
diff -U 0 <(sort "$work/wanted") <(sort "$work/offered") || fail "other words are offered"
# A name that somebody gave isn't run by the shell of another, here or on the command line.
cur=x
_lbctl_offer 'x$(echo y)'
[[ ${COMPREPLY[*]} == 'x\$\(echo\ y\)' ]] || fail "offered: ${COMPREPLY[*]}"
((n_verbs >= 50)) || fail "only $n_verbs verbs were found"
echo "$n_verbs verbs, $n_questions questions to each of: $shells"
