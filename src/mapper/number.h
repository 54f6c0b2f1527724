/* number.h - converts a JSON number to the text that Incus stores in a config. */
#ifndef LBSTATE_MAPPER_NUMBER_H
#define LBSTATE_MAPPER_NUMBER_H

#define NUMBER_TEXT_SIZE 32

/* Writes whole numbers without a fraction, others in the shortest form that parses to VALUE (Go's
 * 'g' format): 5, 1.5, 2.5e-07, 1e+20. VALUE must be finite. */
void number_format(double value, char out[NUMBER_TEXT_SIZE]);

#endif
