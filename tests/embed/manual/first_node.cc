// The first program of the page on Node.
#include "a_first_node.inc"
