// The `slipstream` program.
#include "tools/cli/commands.h"

int main(int argc, char** argv) { return slipstream::RunSlipstream(argc, argv); }
