#include "mapper/number.h"

#include <inttypes.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* With this number of digits any two doubles differ. */
#define DIGITS_MAX 17

/* In the shortest form Go writes an exponent if it is below EXPONENT_MIN, or at least
 * EXPONENT_MAX. */
#define EXPONENT_MIN (-4)
#define EXPONENT_MAX 6

void number_format(double value, char out[NUMBER_TEXT_SIZE])
{
    int digits = 0;
    int exponent;

    if (value >= -9223372036854775808.0 && value < 9223372036854775808.0 &&
        value == (double)(int64_t)value) {
        snprintf(out, NUMBER_TEXT_SIZE, "%" PRId64, (int64_t)value);
        return;
    }
    do {
        digits++;
        snprintf(out, NUMBER_TEXT_SIZE, "%.*e", digits - 1, value);
    } while (digits < DIGITS_MAX && strtod(out, NULL) != value);
    exponent = atoi(strchr(out, 'e') + 1);
    if (exponent >= EXPONENT_MIN && exponent < EXPONENT_MAX) {
        int decimals = digits - 1 - exponent;
        snprintf(out, NUMBER_TEXT_SIZE, "%.*f", decimals < 0 ? 0 : decimals, value);
    }
}
