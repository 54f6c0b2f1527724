#include "describe/describe.h"

#include <stdlib.h>
#include <string.h>

int main(int argc, char **argv)
{
    if (argc == 2 && strcmp(argv[1], "page") == 0) {
        describe_page(stdout);
    } else if (argc == 2 && strcmp(argv[1], "schema") == 0) {
        describe_schema(stdout);
    } else if (argc == 2 && strcmp(argv[1], "findings") == 0) {
        describe_findings(stdout);
    } else if (argc == 2 && strcmp(argv[1], "settings") == 0) {
        describe_settings(stdout);
    } else {
        fputs("usage: describe page|schema|findings|settings\n", stderr);
        return 2;
    }
    if (fflush(stdout) != 0 || ferror(stdout)) {
        perror("describe: standard output");
        return EXIT_FAILURE;
    }
    return EXIT_SUCCESS;
}
