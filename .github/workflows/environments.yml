# Jobs for environments that the project hasn't been verified in. They don't block a release.
# After a job has passed, move it to ci.yml to make it required.
name: Environments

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
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
        env:
          DOTNET_INSTALL_DIR: ${{ runner.temp }}/dotnet
      - run: dotnet run --project samples/DuplicateRegistrations
      - run: dotnet test
      - run: dotnet new web --output ../Payments
      - run: dotnet run --project eng/LocalFeed ../Payments

  # The chart and docker-compose.yml on kind, with the real base images.
  pods:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch' || github.ref_type == 'tag'
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    env:
      PODS_NODE: kind
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          # The upgrade begins with the image of the last release.
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: tests/run.sh install pods
      - run: tests/run.sh pods
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-logs-pods
          path: artifacts/test-logs

  # The oldest supported server. The full run uses Redis 6.2, because conda-forge has no 6.0.
  redis-6-0:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch' || github.ref_type == 'tag'
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
        env:
          DOTNET_INSTALL_DIR: ${{ runner.temp }}/dotnet
      - run: tests/run.sh servers features docker:redis:6.0
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-logs-redis-6-0
          path: artifacts/test-logs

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
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
        env:
          DOTNET_INSTALL_DIR: ${{ runner.temp }}/dotnet
      - run: sudo env "PATH=$PATH" "DOTNET_ROOT=$DOTNET_ROOT" tests/run.sh install sqlserver
      - run: tests/run.sh databases sqlserver
        env:
          SQLSERVER_CONNECTION_STRING: >-
            Server=127.0.0.1,1433;User ID=sa;Password=Only-for-tests-1;TrustServerCertificate=true;MultipleActiveResultSets=${{ matrix.mars }}
          SQLSERVER_READ_COMMITTED_SNAPSHOT: ${{ matrix.read-committed-snapshot }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-logs-sqlserver-${{ matrix.mars }}-${{ matrix.read-committed-snapshot }}
          path: artifacts/test-logs

  # The report is informational and has no threshold, so this job stays in this workflow.
  coverage:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
        env:
          DOTNET_INSTALL_DIR: ${{ runner.temp }}/dotnet
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - name: Remove the runner's MySQL, which conflicts with MariaDB
        run: sudo apt-get remove --yes 'mysql-server*'
      # It runs as root, because it installs packages and some tests need root.
      - run: |
          as_root=(sudo env "PATH=$PATH" "DOTNET_ROOT=$DOTNET_ROOT")
          "${as_root[@]}" tests/run.sh install coverage
          "${as_root[@]}" tests/run.sh coverage
      # The report is written even if a test fails.
      - if: ${{ !cancelled() }}
        run: cat artifacts/coverage/parts.txt >>"$GITHUB_STEP_SUMMARY"
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v7
        with:
          name: coverage
          path: artifacts/coverage
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-logs-coverage
          path: artifacts/test-logs
