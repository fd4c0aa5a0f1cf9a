using System.Runtime.CompilerServices;

namespace RedisLocking.Core.Locks.Development;

/// <summary>
/// Records the order in which async flows acquire locks during development. Two flows that acquire the same two locks in opposite orders
/// can deadlock. That rarely happens on a developer's machine, so the opposite orders are reported even if no deadlock occurs.
/// </summary>
/// <param name="report">
/// A delegate that is called once for each pair of locks. It receives the held lock, the requested lock, the call site of the request, and
/// the call site of the opposite order.
/// </param>
internal sealed class LockOrderMonitor(Action<LockName, LockName, string, string> report)
{
    private const int MaxOrders = 1024;

    // The call site of each lease is stored here, because a field in the lease would also use memory outside of development.
    private readonly ConditionalWeakTable<ILockLease, string> _callSitesByLease = [];
    private readonly Lock _gate = new();
    private readonly Dictionary<(LockName Held, LockName Requested), string> _callSitesByOrder = [];

    /// <summary>Records that a caller requests the named locks while it holds the leases, and reports any pair that was seen in the opposite order.</summary>
    public void RecordRequest(IEnumerable<ILockLease> leases, IEnumerable<LockName> names, string site)
    {
        foreach (var lease in leases)
        {
            foreach (var requested in names)
            {
                if (lease.Name == requested)
                    continue;

                var oppositeSite = RecordOrder(lease.Name, requested, site);
                if (oppositeSite is not null)
                    report(lease.Name, requested, site, oppositeSite);
            }
        }
    }

    /// <summary>Records the call site that acquired the lease.</summary>
    public async ValueTask<ILockLease?> RecordAcquisitionAsync(ValueTask<ILockLease?> request, string site)
    {
        var lease = await request.ConfigureAwait(false);
        if (lease is null)
            return null;

        var individualLeases = lease.Parts is { Count: > 0 } parts ? parts : [lease];
        foreach (var part in individualLeases)
            _callSitesByLease.AddOrUpdate(part, site);
        return lease;
    }

    /// <summary>Returns the call site at which the application acquired the lease.</summary>
    public string GetCallSite(ILockLease lease) => _callSitesByLease.TryGetValue(lease, out var site) ? site : "framework code";

    // Returns the call site of the opposite order the first time that both orders have been seen; otherwise, null.
    private string? RecordOrder(LockName held, LockName requested, string site)
    {
        lock (_gate)
        {
            if (_callSitesByOrder.ContainsKey((held, requested)))
                return null;
            // Limit the memory usage if the application uses many different lock names. After the dictionary is cleared, a pair might be
            // reported again.
            if (_callSitesByOrder.Count >= MaxOrders)
                _callSitesByOrder.Clear();
            _callSitesByOrder.Add((held, requested), site);
            return _callSitesByOrder.GetValueOrDefault((requested, held));
        }
    }
}
