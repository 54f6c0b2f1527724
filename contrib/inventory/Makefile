# Builds the example with an installed lbstate. Needs GNU make 4.3.
GENERATOR = $(shell pkg-config --variable=generator lbstate-mapper)
CFLAGS = -O2 -Wall -Wextra

generated = part.mapper.c part.mapper.h part.queries.c part.queries.h

inventory: main.c schema.c $(generated)
	$(CC) $(CFLAGS) $(LDFLAGS) -o $@ $(filter %.c,$^) $$(pkg-config --cflags --libs lbstate-mapper)

# The generator leaves an unchanged file alone, so make needs the touch.
$(generated) &: schema.sql part.h part.sql
	@pkg-config --print-errors --exists lbstate-mapper
	$(GENERATOR) --schema schema.sql --output-dir . part.h part.sql
	@touch $(generated)

schema.c: schema.sql
	sed -e 's/[\\"]/\\&/g' -e 's/.*/    "&\\n"/' -e '1i const char schema_sql[] =' -e '$$a ;' $< >$@

clean:
	rm -f inventory schema.c $(generated)
.PHONY: clean
