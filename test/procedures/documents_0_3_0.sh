#!/bin/sh
# As documents.sh, with an upgrade from 0.3.0. So the manual's way back crosses three updates of the schema.
OLD_COMMIT=7136f579 exec "$(dirname "$0")/documents.sh"
