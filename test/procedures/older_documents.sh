#!/bin/sh
# The upgrade of documents.sh, from 0.2.0. So the manual's way back crosses several updates of the schema.
OLD_COMMIT=91ce0af9 exec "$(dirname "$0")/documents.sh"
