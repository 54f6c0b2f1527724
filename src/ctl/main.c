#include "ctl/ctl.h"

#include <langinfo.h>
#include <locale.h>
#include <string.h>

int main(int argc, char **argv)
{
    /* Only the width of characters depends on the locale; numbers and messages are the same in any
     * locale. The output is always UTF-8. */
    if (setlocale(LC_CTYPE, "") == NULL || strcmp(nl_langinfo(CODESET), "UTF-8") != 0) {
        (void)setlocale(LC_CTYPE, "C.UTF-8");
    }
    return ctl_main(argc, argv, stdin, stdout, stderr);
}
