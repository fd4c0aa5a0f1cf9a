namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Runs tests with a tight bound on allocations alone, because concurrent tests fill the same process-wide tables and pools.</summary>
[CollectionDefinition(nameof(AllocationTestGroup), DisableParallelization = true)]
public sealed class AllocationTestGroup;
