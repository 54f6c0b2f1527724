# Included by the Makefile.am at the top. autogen.sh lists schema_files.
EXTRA_DIST += $(schema_files)
