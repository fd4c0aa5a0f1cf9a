name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
  # release.yml calls this workflow for a tag. The event is then a push, so the jobs also check the type of the ref.
  workflow_call:

permissions:
  contents: read

jobs:
  # Each job runs the targets of one part that the change can affect, and skips its setup if there are none.
  part:
    if: (github.event_name == 'push' && github.ref_type == 'branch') || github.event_name == 'pull_request'
    name: ${{ matrix.part }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        part: [Locks, Store, Requests, Fencing, Service, Repository]
    env:
      NUGET_PACKAGES: /home/runner/.nuget/packages
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
          # The selection compares the change with its base commit.
          fetch-depth: 0
      - name: Select the targets
        id: select
        env:
          BASE: ${{ github.event.pull_request.base.sha || github.event.before }}
          PART: ${{ matrix.part }}
        run: |
          # The first push of a branch has no base commit, and a force push can remove it.
          git merge-base HEAD "$BASE" >/dev/null 2>&1 || BASE=--all
          targets=$(tests/run.sh changed "$BASE" --part "$PART" --list)
          echo "targets=$(xargs <<<"$targets")" | tee -a "$GITHUB_OUTPUT"
      - if: steps.select.outputs.targets != ''
        uses: actions/setup-dotnet@v4
        with:
          dotnet-version: 10.0.x
      - if: steps.select.outputs.targets != ''
        uses: actions/setup-node@v4
        with:
          node-version: 20
      - if: steps.select.outputs.targets != ''
        uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - if: steps.select.outputs.targets != ''
        uses: actions/cache@v4
        with:
          path: ${{ env.NUGET_PACKAGES }}
          key: nuget-${{ matrix.part }}-${{ hashFiles('global.json', 'Directory.Packages.props', '**/*.csproj') }}
          restore-keys: nuget-${{ matrix.part }}-
      # These commands run as root, because they install packages and one test needs root.
      - name: Run the targets
        if: steps.select.outputs.targets != ''
        env:
          TARGETS: ${{ steps.select.outputs.targets }}
        run: |
          read -ra targets <<<"$TARGETS"
          as_root=(sudo env "PATH=$PATH" "DOTNET_ROOT=$DOTNET_ROOT" "NUGET_PACKAGES=$NUGET_PACKAGES")
          mkdir -p "$NUGET_PACKAGES"
          # If this fails, the next command lists the missing programs and fails too.
          "${as_root[@]}" tests/run.sh install "${targets[@]}" || true
          "${as_root[@]}" tests/run.sh only --analyzers "${targets[@]}"
          # The cache is saved without root.
          sudo chown -R "$USER" "$NUGET_PACKAGES"

  # The full run detects failures that the selection misses. It uses no cache, so it also verifies a clean restore.
  full:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch' || github.ref_type == 'tag'
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v4
        with:
          dotnet-version: 10.0.x
      - uses: actions/setup-node@v4
        with:
          node-version: 20
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      # It runs as root, because it installs packages and one test needs root.
      - run: |
          as_root=(sudo env "PATH=$PATH" "DOTNET_ROOT=$DOTNET_ROOT")
          # If this fails, the next command lists the missing programs and fails too.
          "${as_root[@]}" tests/run.sh install full || true
          "${as_root[@]}" tests/run.sh full

  # The commands of the README. These runners have no Redis server, so the demo and the tests use Garnet.
  platform:
    name: ${{ matrix.os }}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        os: [windows-2025, macos-15]
    env:
      REDIS_TEST_SOURCE: garnet
      StrictBuild: "true"
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v4
        with:
          dotnet-version: 10.0.x
      - run: dotnet run --project samples/DuplicateRegistrations
      - run: dotnet test
      - run: dotnet new web --output ../Payments
      - run: dotnet run --project eng/LocalFeed ../Payments

  # A user's build on a machine that has only the .NET 11 SDK. The separate folder hides the SDKs of the runner.
  net11-sdk:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v4
        with:
          dotnet-version: 11.0.x
        env:
          DOTNET_INSTALL_DIR: ${{ runner.temp }}/dotnet
      - run: dotnet --version | grep '^11\.'
      - run: dotnet run --project samples/DuplicateRegistrations
      - run: dotnet new web --output ../Payments
      - run: dotnet run --project eng/LocalFeed ../Payments
      - run: dotnet tool install RedisLocking.Cli --source ../Payments/local-feed --tool-path tools
      - run: tools/redislock --version

  # The full run has only the first stage of this command.
  pods:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch' || github.ref_type == 'tag'
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    env:
      PODS_NODE: kind
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
          # The upgrade begins with the image of the last release.
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: tests/run.sh install pods
      - run: tests/run.sh pods

  # The full run starts no SQL Server, so these tests have a job of their own.
  sqlserver:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch' || github.ref_type == 'tag'
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        mars: ["false", "true"]
        read-committed-snapshot: ["ON", "OFF"]
    services:
      sqlserver:
        image: mcr.microsoft.com/mssql/server:2022-latest
        env:
          ACCEPT_EULA: "Y"
          # The password is no secret, because the server lives only as long as the job.
          MSSQL_SA_PASSWORD: Only-for-tests-1
        ports:
          - 1433:1433
        options: >-
          --health-cmd "/opt/mssql-tools18/bin/sqlcmd -C -b -S localhost -U sa -P Only-for-tests-1 -Q 'SELECT 1'"
          --health-interval 5s
          --health-timeout 10s
          --health-retries 30
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v4
        with:
          dotnet-version: 10.0.x
      - run: sudo env "PATH=$PATH" "DOTNET_ROOT=$DOTNET_ROOT" tests/run.sh install sqlserver
      - run: tests/run.sh databases sqlserver
        env:
          SQLSERVER_CONNECTION_STRING: >-
            Server=127.0.0.1,1433;User ID=sa;Password=Only-for-tests-1;TrustServerCertificate=true;MultipleActiveResultSets=${{ matrix.mars }}
          SQLSERVER_READ_COMMITTED_SNAPSHOT: ${{ matrix.read-committed-snapshot }}
