namespace RedisLocking.Cli.Tests.Running;

/// <summary>Defines a collection of resource-intensive tests that don't run in parallel with other tests.</summary>
[CollectionDefinition(nameof(LoadTestGroup), DisableParallelization = true)]
public sealed class LoadTestGroup;
