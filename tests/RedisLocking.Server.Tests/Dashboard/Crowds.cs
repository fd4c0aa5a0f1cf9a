namespace RedisLocking.Server.Tests.Dashboard;

/// <summary>Tests that need the whole machine for themselves.</summary>
[CollectionDefinition(nameof(Crowds), DisableParallelization = true)]
public sealed class Crowds;
