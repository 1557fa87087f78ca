// The README's program.
#include "embed_it.inc"
