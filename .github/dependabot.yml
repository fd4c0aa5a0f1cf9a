# docs/contributing/development.md, section "Dependency updates", describes how to update the ignored packages.
version: 2
updates:
  - package-ecosystem: nuget
    directory: /
    schedule:
      interval: monthly
    groups:
      nuget:
        update-types: [minor, patch]
    ignore:
      # The version that a library references is the minimum for every application.
      - dependency-name: Cronos
      - dependency-name: DistributedLock.*
      - dependency-name: Microsoft.EntityFrameworkCore*
      - dependency-name: Microsoft.Extensions.*
      - dependency-name: MongoDB.Driver
      - dependency-name: RedLock.net
      - dependency-name: StackExchange.Redis
      # This is also a minimum, and later major versions have a different license.
      - dependency-name: MediatR
      # A compiler can't load analyzers that reference a newer version of these packages.
      - dependency-name: Microsoft.CodeAnalysis.Analyzers
      - dependency-name: Microsoft.CodeAnalysis.CSharp*
      # These require a matching version of the ignored Microsoft packages.
      - dependency-name: Microsoft.AspNetCore.*
      - dependency-name: Microsoft.Data.Sqlite
      # The major version of an EF Core extension follows EF Core.
      - dependency-name: "*.EntityFrameworkCore*"
        update-types: ["version-update:semver-major"]
      - dependency-name: EFCore.*
        update-types: ["version-update:semver-major"]
      # Version 4 requires a different test runner.
      - dependency-name: xunit.v3*
        update-types: ["version-update:semver-major"]

  - package-ecosystem: npm
    directories:
      - /src/typescript
      - /tests/RedisLocking.Server.Tests/Clients/Tools
      - /tests/System/RedisLocking.Chart.Tests/Tools
    schedule:
      interval: monthly
    groups:
      npm:
        update-types: [minor, patch]
    ignore:
      # The types match the oldest supported major version of Node.js.
      - dependency-name: "@types/node"
        update-types: ["version-update:semver-major"]

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ["*"]
