using RedisLocking.Benchmarks.Participants;
using static RedisLocking.Benchmarks.Registrations.RegistrationGuard;

namespace RedisLocking.Benchmarks.Registrations;

/// <summary>Provides the titles of the guards, and the groups that are compared with each other.</summary>
internal static class RegistrationGuards
{
    private static readonly RegistrationGuard[] PostgreSqlLocks = [LockedWithFence, Locked, AdvisoryLock, AdvisoryLockWithoutSavepoint, DistributedLock, None];
    private static readonly RegistrationGuard[] RedisLocks = [LockedWithFence, Locked, DistributedLock, None];

    public static IReadOnlyList<RegistrationGuard> Registration { get; } =
        [LockedWithFence, Locked, AdvisoryLock, AdvisoryLockWithoutSavepoint, DistributedLock, UniqueIndex, None];

    public static IReadOnlyList<RegistrationGuard> Duplicates { get; } =
        [LockedWithFence, Locked, AdvisoryLock, AdvisoryLockWithoutSavepoint, DistributedLock, UniqueIndex, InsertOnConflict];

    public static IReadOnlyList<RegistrationGuard> Purchases { get; } =
        [LockedWithFence, Locked, AdvisoryLock, AdvisoryLockWithoutSavepoint, DistributedLock, RowLock];

    public static IReadOnlyList<RegistrationGuard> Idempotency { get; } = [IdempotentWithFence, Idempotent, FenceOnly];

    public static IReadOnlyList<RegistrationGuard> GetLocks(DatabaseKind database) => database == DatabaseKind.PostgreSql ? PostgreSqlLocks : RedisLocks;

    public static string GetTitle(this RegistrationGuard guard) => guard switch
    {
        LockedWithFence => "[Locked], AddFence",
        Locked => "[Locked]",
        AdvisoryLock => "advisory lock",
        AdvisoryLockWithoutSavepoint => "advisory lock, no savepoint",
        UniqueIndex => "unique index",
        InsertOnConflict => "unique index, ON CONFLICT",
        RowLock => "FOR UPDATE, no savepoint",
        DistributedLock => DistributedLockParticipant.Title,
        IdempotentWithFence => "[Idempotent], AddFence",
        Idempotent => "[Idempotent]",
        FenceOnly => "no attribute, AddFence",
        None => "no lock",
        _ => throw new ArgumentOutOfRangeException(nameof(guard)),
    };
}
