using System.Runtime.CompilerServices;

namespace RedisLocking.Core.Locks.Development;

/// <summary>
/// Records in which order async flows take their locks, to help developers. If two flows take the same two locks in
/// opposite orders, they can deadlock. This rarely happens on a developer's machine, so it is reported before it does.
/// </summary>
/// <param name="report">
/// Called once for each pair of locks: the held lock, the requested lock, where it was requested, and where the opposite
/// order occurred.
/// </param>
internal sealed class FlowWatch(Action<LockName, LockName, string, string> report)
{
    private const int MostOrders = 1024;

    // A field in every lease would take memory outside of development too.
    private readonly ConditionalWeakTable<ILockLease, string> _sites = [];
    private readonly Lock _gate = new();
    private readonly Dictionary<(LockName Held, LockName Asked), string> _orders = [];

    /// <summary>Records that a caller with these leases will wait for these locks.</summary>
    public void RecordRequest(IEnumerable<ILockLease> leases, IEnumerable<LockName> names, string site)
    {
        foreach (var (held, name) in leases.SelectMany(_ => names, (lease, name) => (lease.Name, name)))
        {
            if (held != name && Note(held, name, site) is { } opposite)
                report(held, name, site, opposite);
        }
    }

    /// <summary>Records where the lease of a request was taken.</summary>
    public async ValueTask<ILockLease?> RecordGrantAsync(ValueTask<ILockLease?> request, string site)
    {
        var lease = await request.ConfigureAwait(false);
        foreach (var part in lease is null ? [] : lease.Parts is { Count: > 0 } parts ? parts : [lease])
            _sites.AddOrUpdate(part, site);
        return lease;
    }

    /// <summary>Where the application took the lease.</summary>
    public string SiteOf(ILockLease lease) => _sites.TryGetValue(lease, out var site) ? site : "framework code";

    // Returns the place of the opposite order when both orders have been seen for the first time.
    private string? Note(LockName held, LockName asked, string site)
    {
        lock (_gate)
        {
            if (_orders.ContainsKey((held, asked)))
                return null;
            // The limit keeps many different names from filling the memory. After the list is cleared, a pair may be
            // reported again.
            if (_orders.Count >= MostOrders)
                _orders.Clear();
            _orders.Add((held, asked), site);
            return _orders.GetValueOrDefault((asked, held));
        }
    }
}
