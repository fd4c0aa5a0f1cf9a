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
      # Later major versions require a commercial license.
      - dependency-name: MassTransit
        update-types: ["version-update:semver-major"]
      - dependency-name: MediatR
        update-types: ["version-update:semver-major"]
      # Renewals depend on the client's threading, which a major version can change.
      - dependency-name: StackExchange.Redis
        update-types: ["version-update:semver-major"]
      - dependency-name: RESPite
        update-types: ["version-update:semver-major"]
      # A compiler can't load analyzers that reference a newer version of these packages.
      - dependency-name: Microsoft.CodeAnalysis.CSharp*
      # These share a property that has one value for EF Core 10 and one for EF Core 11.
      - dependency-name: Microsoft.AspNetCore.Identity.EntityFrameworkCore
      - dependency-name: Microsoft.EntityFrameworkCore*
      # The major version of an EF Core extension follows EF Core.
      - dependency-name: "*.EntityFrameworkCore*"
        update-types: ["version-update:semver-major"]
      - dependency-name: EFCore.*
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
      # typescript-eslint and ts-json-schema-generator don't accept TypeScript 7, and openapi-typescript accepts only version 5.
      - dependency-name: typescript
        update-types: ["version-update:semver-major"]

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ["*"]
