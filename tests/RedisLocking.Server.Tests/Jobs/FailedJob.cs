namespace RedisLocking.Server.Tests.Jobs;

/// <summary>Creates jobs whose only attempt has failed.</summary>
internal static class FailedJob
{
    public static readonly DateTimeOffset Occurrence = new(2024, 1, 1, 2, 0, 0, TimeSpan.Zero);

    public static Task CreateAsync(ILockProvider locks, string name, string? schedule = null)
    {
        var job = locks.Job(name, new() { MaxAttempts = 1, Scheduler = new("Shop") { Schedule = schedule } });
        return Should.ThrowAsync<IOException>(() => job.RunOnceAsync(Occurrence, (_, _) => throw new IOException("The database is unavailable.")));
    }
}
