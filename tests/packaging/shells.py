"""Asks bash, zsh and fish what they offer for the last word of a line. `share` is the folder with the installed completions."""

import os
import subprocess

BASH = """
    source "$0/bash-completion/completions/slipstream"
    read -ra COMP_WORDS <<< "$1"
    [[ $1 != *" " ]] || COMP_WORDS+=("")
    COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
    _slipstream slipstream "${COMP_WORDS[-1]}" "${COMP_WORDS[-2]}"
    echo "${COMPREPLY[*]:-$(compgen -f -- "${COMP_WORDS[-1]}")}"  # as `complete -o default` does
"""
FISH = "set fish_complete_path $argv[1]/fish/vendor_completions.d; function slipstream; end; complete -C $argv[2] | cut -f 1"
# zsh completes only in a terminal. There Tab inserts all matches, and Enter runs a function that prints them.
ZSH = r"""
    zmodload zsh/zpty
    zpty shell zsh -fi
    zpty -w shell "fpath=($0/zsh/vendor-completions \$fpath); autoload compinit; compinit -uD; bindkey -e '^I' complete-word"
    zpty -w shell 'insert_all() { compstate[insert]=all }; comppostfuncs=(insert_all); slipstream() { print -r -- "<""<$*>"">" }'
    zpty -w shell "$1"$'\t'
    zpty -r shell output '*<<*>>*'
    zpty -d shell
    all=(slipstream ${=${${output##*<<}%%>>*}}) before=(${=${1% *}})
    print -r -- ${all[$#before+1,-1]}
"""
SHELLS = {"bash": ("bash", "-uc", BASH), "zsh": ("zsh", "-fc", ZSH), "fish": ("fish", "--no-config", "-c", FISH)}


def offered(shell, share, line, home):
    done = subprocess.run([*SHELLS[shell], share, line], cwd=home, env={"PATH": os.environ["PATH"], "HOME": str(home), "TERM": "vt100"},
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, check=True, timeout=60)
    return sorted(done.stdout.split())
