name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v4
        with:
          node-version: 20
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      # It runs as root, because it installs packages and one test needs root.
      - run: sudo env "PATH=$PATH" "DOTNET_ROOT=$DOTNET_ROOT" .ci/run

  # .ci/run has only the first stage of this command.
  pods:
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

  # .ci/run starts no SQL Server, so these tests have a job of their own.
  sqlserver:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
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
          global-json-file: global.json
      - run: sudo env "PATH=$PATH" "DOTNET_ROOT=$DOTNET_ROOT" tests/run.sh install sqlserver
      - run: tests/run.sh databases sqlserver
        env:
          SQLSERVER_CONNECTION_STRING: Server=127.0.0.1,1433;User ID=sa;Password=Only-for-tests-1;TrustServerCertificate=true
