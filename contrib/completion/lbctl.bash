# Completion of lbctl for bash.                                -*- shell-script -*-
#
# What can stand where is read from `lbctl ... --help`, so that it is never out of
# date; names of records come from `lbctl ... list`, and their parts from `lbctl ... show`.

# Takes the names of commands and options out of $help, into lines of $commands and
# $options; options with a value end in "=". It starts no process, because it is done for
# each word while somebody waits.
_lbctl_read() {
    local line within= mark
    local command='^  ([a-z][^ ,]*)' option='^ +((-[a-zA-Z]), )?(--[a-z][^ ]*)( +[A-Z=]+( |$))?'

    commands=
    options=
    while IFS= read -r line; do
        if [[ $line == Commands*: ]]; then
            within=yes
        elif [[ -z $line ]]; then
            within=
        elif [[ -n $within && $line =~ $command ]]; then
            commands+=${BASH_REMATCH[1]}$'\n'
        elif [[ $line =~ $option ]]; then
            mark=${BASH_REMATCH[4]:+=}
            options+=${BASH_REMATCH[3]}$mark$'\n'
            [[ -z ${BASH_REMATCH[2]} ]] || options+=${BASH_REMATCH[2]}$mark$'\n'
        fi
    done <<<"$help"
}

# Offers the lines of $1 that start with $cur. compgen would expand what stands in them, which are
# names that anybody may have given.
_lbctl_offer() {
    local line

    COMPREPLY=()
    while IFS= read -r line; do
        if [[ -n $line && $line == "${cur//\\/}"* ]]; then
            printf -v line %q "$line"
            COMPREPLY+=("$line")
        fi
    done <<<"$1"
}

# Prints the placeholder of argument $1 (from 0), such as NETWORK, in the help on standard
# input, whose usage may have several lines.
_lbctl_placeholder() {
    awk -v wanted="$1" -v RS= '/^Usage:/ {
        for (i = 2; i <= NF; i++) {
            sub(/key=value/, "PAIR", $i)
            if ($i ~ /^\[?[A-Z]/ && $i != "[OPTIONS]") {
                repeats = $i ~ /\.\.\.\]?$/
                sub(/^\[/, "", $i)
                sub(/[^A-Z_].*$/, "", $i)
                last = $i
                if (n++ == wanted) print last
            }
        }
        if (n <= wanted && repeats) print last
    }'
}

# Prints what can stand for the value of option $1.
_lbctl_values() {
    case $1 in
    --format | -f) printf '%s\n' table compact csv markdown json yaml ;;
    --backend) [[ ${path[-1]} != connections ]] || _lbctl_records BACKEND ;;
    --kind) printf '%s\n' project network load-balancer forward address holder health ;;
    --network) lbctl "${connection[@]}" network list --format csv --columns n 2>/dev/null ;;
    --type | -t)
        if [[ ${path[1]} == trust ]]; then
            printf '%s\n' client read-only registration metrics
        else
            printf '%s\n' lan ovn physical bridge
        fi
        ;;
    --remote) lbctl remote list --format csv --columns n 2>/dev/null | sed "s/ (current)$//" ;;
    --request | -X) printf '%s\n' GET POST PUT PATCH DELETE ;;
    --project | --projects) lbctl "${connection[@]}" project list --format csv --columns n 2>/dev/null | sed "s/ (current)$//" ;;
    esac
}

# Prints the config keys in the help $1.
_lbctl_keys() {
    awk '
        /^Keys/ { on = 1 }
        /^$/ { on = 0 }
        on && /^  [a-z][a-z0-9._]*( |$)/ && !seen[$1]++ { print $1 }' <<<"$1"
}

# Print the names of the backends, and the config keys, of the YAML on standard input.
_lbctl_backends() {
    sed -n 's/^- name: "\{0,1\}\([^"\\]*\)"\{0,1\}$/\1/p'
}

_lbctl_set_keys() {
    sed -n '/^config:$/,/^[^ ]/s/^  \([a-z][^ ]*\):.*/\1/p'
}

# Succeeds if the arguments name a VIP by its address alone, so that NETWORK is left out.
_lbctl_lacks_network() {
    local address='^([0-9]+(\.[0-9]+){3}|.*:.*)$'

    [[ $help == *"NETWORK can be left out"* && ${arguments[0]-} =~ $address ]] &&
        ! _lbctl_values --network | grep -qxF -e "${arguments[0]}"
}

# Prints what can stand for placeholder $1.
_lbctl_records() {
    # The commands of the record, such as `network forward`, and the arguments that name it.
    local kind=("${path[@]:1}") names=("${arguments[@]:0:2-n_omitted}")

    while ((${#kind[@]} > 0)) && [[ ${kind[-1]} != @(load-balancer|lb|forward|fwd|address) ]]; do
        unset 'kind[-1]'
    done
    if ((${#kind[@]} == 0)); then
        kind=("${path[1]}")
        names=("${arguments[@]:0:1}")
        [[ ${path[1]} != config ]] || names=()
    fi
    case $1:${path[1]} in
    NAME:project)
        lbctl "${connection[@]}" project list --format csv --columns n 2>/dev/null | sed "s/ (current)$//"
        ;;
    REMOTE:*) _lbctl_values --remote ;;
    CLIENT:*) lbctl "${connection[@]}" trust list --format csv --columns n 2>/dev/null ;;
    NAME:trust)
        [[ ${path[2]} == add ]] || lbctl "${connection[@]}" trust list-tokens --format csv --columns n 2>/dev/null
        ;;
    NAME:cluster)
        # Of a group, or of a member.
        if [[ ${path[2]} == group ]]; then
            lbctl "${connection[@]}" cluster group list --format csv --columns n 2>/dev/null
        else
            lbctl "${connection[@]}" cluster list --format csv --columns n 2>/dev/null
        fi
        ;;
    NETWORK:* | NAME:network | NAME:net)
        lbctl "${connection[@]}" network list --format csv --columns n 2>/dev/null
        if [[ $help == *"NETWORK can be left out"*" has the address."* ]]; then
            lbctl "${connection[@]}" "${kind[@]}" list --format csv --columns l 2>/dev/null
        fi
        ;;
    LISTEN_ADDRESS:*)
        lbctl "${connection[@]}" "${kind[@]}" list "${arguments[@]:0:1-n_omitted}" --format csv --columns l 2>/dev/null
        ;;
    MEMBER:*) lbctl "${connection[@]}" cluster list --format csv --columns n 2>/dev/null ;;
    ADDRESS:host)
        lbctl "${connection[@]}" host list "${scope[@]}" --format csv --columns a 2>/dev/null
        ;;
    BACKEND:*)
        lbctl "${connection[@]}" "${kind[@]}" show "${names[@]}" 2>/dev/null | _lbctl_backends
        ;;
    KEY:*)
        {
            lbctl "${connection[@]}" "${kind[@]}" show "${names[@]}" 2>/dev/null | _lbctl_set_keys
            [[ ${path[-1]} == unset ]] || _lbctl_keys "$(lbctl "${kind[@]}" set --help 2>/dev/null)"
        } | sort -u
        ;;
    PAIR:*) _lbctl_keys "$help" | sed 's/$/=/' ;;
    PORT:ui) ;;
    PORT:*)
        if [[ ${path[-1]} == @(add|create) ]]; then
            printf '%s\n' tcp: udp:
        else
            lbctl "${connection[@]}" "${kind[@]}" port list "${names[@]}" --format csv --columns p 2>/dev/null | tr -d '"'
        fi
        ;;
    esac
}

_lbctl() {
    local cur prev words cword i word option help options commands n_omitted=0
    local path=(lbctl) arguments=() connection=() scope=()

    # Addresses have colons, at which bash would split them.
    if declare -F _get_comp_words_by_ref >/dev/null; then
        _get_comp_words_by_ref -n := cur prev words cword
    else
        words=("${COMP_WORDS[@]}")
        cword=$COMP_CWORD
        cur=${words[cword]}
        prev=${words[cword - 1]}
    fi
    help=$(lbctl --help 2>/dev/null)
    _lbctl_read
    option=
    for ((i = 1; i < cword; i++)); do
        word=${words[i]}
        if [[ -n $option ]]; then
            [[ $option == --socket || $option == --remote || $option == --project ]] && connection+=("$option" "$word")
            option=
        elif [[ $word == --*=* ]]; then
            [[ $word == --socket=* || $word == --remote=* || $word == --project=* ]] && connection+=("$word")
        elif [[ $word == --all-projects ]]; then
            scope=("$word")
        elif [[ $word == -* ]]; then
            [[ $'\n'$options$'\n' == *$'\n'"$word="$'\n'* ]] && option=$word
        elif [[ -n $commands ]]; then
            path+=("$word")
            help=$("${path[@]}" --help 2>/dev/null)
            _lbctl_read
        else
            arguments+=("$word")
        fi
    done
    ! _lbctl_lacks_network || n_omitted=1

    local IFS=$'\n'
    if [[ $option == --socket || $option == --data-file ]]; then
        compopt -o filenames 2>/dev/null
        COMPREPLY=($(compgen -f -- "$cur"))
    elif [[ -n $option ]]; then
        _lbctl_offer "$(_lbctl_values "$option")"
    elif [[ $cur == -* ]]; then
        _lbctl_offer "${options//=/}"
    elif [[ -n $commands ]]; then
        _lbctl_offer "$commands"
    else
        word=$(_lbctl_placeholder $((${#arguments[@]} + n_omitted)) <<<"$help")
        if [[ $word == TOKEN && $cur == @* ]]; then
            compopt -o filenames 2>/dev/null
            COMPREPLY=($(compgen -P @ -f -- "${cur#@}"))
        elif [[ ${path[1]} == @(apply|convert|diff|import) || $word == FILE ]]; then
            compopt -o filenames 2>/dev/null
            COMPREPLY=($(compgen -f -- "$cur"))
        elif [[ $help != *"Usage: lbctl "*" create "* || $word != NAME ]]; then
            [[ $word != PAIR && $word:${path[-1]} != PORT:@(add|create) ]] || compopt -o nospace 2>/dev/null
            _lbctl_offer "$(_lbctl_records "$word")"
        fi
    fi
    if declare -F __ltrim_colon_completions >/dev/null; then
        __ltrim_colon_completions "$cur"
    fi
}

complete -F _lbctl lbctl
