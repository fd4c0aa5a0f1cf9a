using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Optimistic;

namespace RedisLocking.Repository.Tests.Snippets;

/// <summary>The code of docs/versioned-values.md.</summary>
internal static class Optimistic
{
    public static async Task<int> UseValuesAsync(IVersionedStore store, CancellationToken ct)
    {
        #region optimistic-values
        Entry<Settings>? read = await store.GetAsync<Settings>("settings", ct);   // Null if the key doesn't exist.
        await store.PutAsync("settings", read!.Value with { Limit = 5 }, read.Version, ct);   // Only if the version matches.
        await store.PutAsync("settings", new Settings(3), Expected.Absent, ct);   // Only if the key doesn't exist.
        await store.DeleteAsync("settings", read.Version, ct);
        await store.ChangeAllAsync([EntryChange.Put("{cart}:new", 1, Expected.Absent), EntryChange.Delete("{cart}:old", Expected.Present)], ct);
        int visits = await store.GetValueAsync<int>("visits", ct);   // 0 if the key doesn't exist.
        #endregion
        return visits;
    }

    public static async Task DecideAsync(IVersionedStore store, CancellationToken ct)
    {
        #region optimistic-txn
        var left = Op.Get<int>("stock:7");
        var redeem = Op.Txn([Compare.Exists("coupon:42")], then: [Op.Delete("coupon:42")], otherwise: [Op.Put("fee:42", 5)]);
        var result = await store.Txn()
            .If(Compare.Value("stock:7").Greater(0), Compare.Absent("sale:42"))
            .Then(Op.Put("sale:42", "sold"), redeem)
            .Else(left)
            .CommitAsync(ct);
        if (!result.Succeeded)
            Console.WriteLine(result.Of(left)?.Value);
        #endregion
    }

    public static async Task PutForAWhileAsync(IVersionedStore store, ILockSession session, CancellationToken ct)
    {
        #region optimistic-lifetime
        await store.PutAsync("code:7", 4711, Lifetime.Of(TimeSpan.FromMinutes(5)), ct);
        await store.PutAsync("node:7", "http://10.0.0.7", Expected.Absent, Lifetime.Of(session), ct);
        #endregion
    }

    public static async Task ListAsync(IVersionedStore store, CancellationToken ct)
    {
        #region optimistic-list
        EntryPage<Order> page = await store.ListAsync<Order>(KeyRange.Prefix("order:"), limit: 50, cancellationToken: ct);
        if (page.Next is not null)   // Null on the last page.
            page = await store.ListAsync<Order>(KeyRange.Prefix("order:"), after: page.Next, limit: 50, cancellationToken: ct);
        long lines = await store.CountAsync(KeyRange.Group("order:42"), ct);
        await foreach (Entry<Order> order in store.ListAllAsync<Order>(KeyRange.All, ct))
            Console.WriteLine(order.Key);
        #endregion
    }

    public static async Task ReadHistoryAsync(IVersionedStore store, long revision, CancellationToken ct)
    {
        #region optimistic-history
        await store.History.EnableAsync(new HistoryLimits { MaxAge = TimeSpan.FromDays(7), MaxVersions = 100 }, ct);

        Entry<Settings>? yesterday = await store.GetAsOfAsync<Settings>("settings", DateTimeOffset.UtcNow.AddDays(-1), ct);
        var both = await store.GetAllAsOfAsync<int>(["{bank}:ann", "{bank}:bob"], revision, ct);   // A consistent snapshot.
        await store.History.CompactAsync(revision, ct);   // Removes older states.
        #endregion
    }

    public static async Task WatchAsync(IVersionedStore store, CancellationToken ct)
    {
        #region optimistic-watch
        await foreach (Change<Settings> change in store.WatchAsync<Settings>(KeyRange.Key("settings"), cancellationToken: ct))
            Console.WriteLine($"{change.Revision}: {change.Entry?.Value.Limit}");   // Entry is null for a deletion.
        #endregion
    }

    public static async Task ChangeOrderAsync(IVersionedStore store, CancellationToken ct)
    {
        #region optimistic-group
        var order = store.Group("order:42");
        var seen = await order.ReadAsync(["head", "line:1"], ct);
        int quantity = seen.Member<int>("line:1")?.Value ?? 0;
        await order.ChangeAsync(seen.Version, [EntryChange.Put(order.Key("line:2"), quantity)], ct);   // Throws if any member has changed.
        #endregion
    }

    public static async Task<bool> PayAsync(ILockProvider locks, IVersionedStore store, CancellationToken ct)
    {
        #region optimistic-guard
        await using var lease = await locks.Mutex("order:42").AcquireAsync(TimeSpan.FromSeconds(5), ct);
        var paid = await store.Txn().If(lease.IsHeld()).Then(Op.Put("{order:42}:state", "paid")).CommitAsync(ct);
        #endregion
        return paid.Succeeded;
    }

    public static async Task<(long Number, bool Returned, ISequence Fast)> NumberAsync(IVersionedStore store, CancellationToken ct)
    {
        #region optimistic-sequence
        var invoices = store.Sequence("invoice");
        long number = (await invoices.NextAsync(cancellationToken: ct)).First;
        SequenceRange numbers = await invoices.NextAsync(10, ct);   // Reserves ten numbers.
        bool returned = await invoices.TryReturnAsync(numbers, ct);   // Returns unused numbers.
        await invoices.SetAsync(5000, ct);   // Sets the next number. Moving backward issues numbers again.
        await invoices.AddAsync(100, ct);   // Skips 100 numbers.
        await store.Sequence("slot").SetRangeAsync(SequenceOptions.Range(1, 999, cycle: true), ct);
        var fast = invoices.InBlocksOf(1000);   // Reuse this object, which caches a block.
        #endregion
        return (number, returned, fast);
    }

    public static async Task<string> AddAsync(IVersionedStore store, Order order, CancellationToken ct)
    {
        #region optimistic-next
        string key = await store.RunAsync(async tx =>
        {
            var number = (await tx.NextAsync("order")).First;
            tx.Put($"order:{number}", order);
            return $"order:{number}";
        }, cancellationToken: ct);
        #endregion
        return key;
    }

    public static void Map(WebApplicationBuilder builder)
    {
        #region optimistic-http
        builder.Services.AddVersionedStoreExceptionHandler();
        var app = builder.Build();
        app.UseExceptionHandler();
        app.MapGet("/pages/{id}", async (string id, IVersionedStore store) => (await store.GetAsync<Page>(id)).ToHttpResult());
        app.MapPut("/pages/{id}", async (string id, Page page, IfMatch ifMatch, IVersionedStore store) =>
            (await store.PutAsync(id, page, ifMatch.Expected)).ToHttpResult()).RequireIfMatch();
        #endregion
    }

    internal sealed record Settings(int Limit);

    internal sealed record Page(string Text);

    internal sealed record Order(decimal Total);

    #region optimistic-version
    internal sealed class Document
    {
        public string Text { get; set; } = "";

        [Version]
        public long Version { get; set; }
    }
    #endregion
}
