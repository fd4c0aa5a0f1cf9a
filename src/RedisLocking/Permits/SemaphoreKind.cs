using RedisLocking.Acquisition;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Diagnostics;

namespace RedisLocking.Permits;

/// <summary>
/// Represents the semaphore lock type. If providers specify different numbers of permits, the number of the newest provider applies to all of them.
/// Each provider that finds a different number in Redis logs a warning once.
/// </summary>
internal sealed class SemaphoreKind(int permits, PermitCountMismatchLog mismatchLog, LockStore store, AcquisitionServices services)
    : PermitKind(LockKinds.Semaphore, KindSuffix.ForSemaphore(permits), store, services)
{
    public override bool ExcludesItself => false;

    public override int Permits => permits;

    public override void OnPermitCountMismatch(LockName lockName) => mismatchLog.Report(lockName, permits);
}
