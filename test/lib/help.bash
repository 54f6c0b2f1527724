# Reads the output of --help. lbctl has hundreds of helps, so the shell parses them itself.
# shellcheck shell=bash disable=SC2034,SC2154

# read_help COMMAND...: sets the arrays $commands and $options (the long ones), and $example.
read_help() {
    local line section='' lines
    commands=() options=() example=
    "$@" --help >"$work/help" || die "$* --help fails"
    mapfile -t lines <"$work/help"
    for line in "${lines[@]}"; do
        [[ -n $line ]] || section=
        case $section:$line in
        :Commands*: | :Example:) section=${line%%[ :]*} ;;
        'Commands:  '[a-z]*) line=${line#  } && commands+=("${line%%[!a-z-]*}") ;;
        'Example:  '*) example+=${line#  }$'\n' ;;
        esac
        if [[ $line == *--* && $line =~ ^\ +(-[a-zA-Z],\ )?(--[a-z-]+) ]]; then
            options+=("${BASH_REMATCH[2]}")
        fi
    done
}
