namespace RedisLocking.Tests.Diagnostics;

/// <summary>Isolates tests that listen to all activities. Concurrent tests would also be traced, and would send additional Redis commands.</summary>
[CollectionDefinition(nameof(ActivityListenerTestGroup), DisableParallelization = true)]
public sealed class ActivityListenerTestGroup;
