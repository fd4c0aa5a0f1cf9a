# shellcheck shell=bash
# tests/run.sh net11 [STAGE]... [-- OPTION...]
#
# Runs the demo, the tool and the quick tests of the framework integrations on .NET 11 and EF Core 11. It requires only the .NET 10 SDK.
#
# STAGE is demo, tool, AspNetCore.Tests, GeneratedEndpoints.Tests, MediatR.Tests or EntityFrameworkCore.Tests. The default is all of them.
# Options after "--" are passed to xunit.

. tests/Support/parts/platforms.sh

all_stages=(demo tool AspNetCore.Tests GeneratedEndpoints.Tests MediatR.Tests EntityFrameworkCore.Tests)
parse_platform_arguments "$@"
require net11

build_stages -p:CustomAfterDirectoryBuildProps="$platforms/Net11.props" -p:Net11Version="$net11_version"
REDIS_TEST_SOURCE=redis-server skips_fail=true run_stages net11.0
