using System.Globalization;
using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Administration;

/// <summary>Tests the results of listing the locks in Redis.</summary>
[Tier.Redis]
public sealed class ListTests : DedicatedRedisTestBase
{
    private Peer _peer = null!;

    private ILockAdministration Administration => _peer.Locks.Administration;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _peer = DisposeAfterTest(await Peer.OpenAsync(Server));
    }

    [Fact]
    public async Task Listing_omits_keys_that_are_not_locks()
    {
        await using var lease = await _peer.Locks.Mutex("order:1").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var acquiringReader = Task.Run(() => _peer.Locks.ReadLock("order:2").AcquireAsync(TimeSpan.Zero).AsTask());
        await using var reader = await acquiringReader.WithTestTimeout();
        foreach (var key in (string[])["locks:{order:3}", "locks:{}", "locks:{order:4}:queue", "locks:order:5}", "other:{order:6}"])
            await Server.CliAsync("SET", key, "foreign");

        var found = await Administration.ListAllAsync("order:").ToArrayAsync();

        found.Select(info => info.Name.Value).Order(StringComparer.Ordinal).ShouldBe(["order:1", "order:2"]);
    }

    [Fact]
    public async Task Paged_listing_finds_ten_thousand_locks_while_other_locks_are_acquired_and_released()
    {
        await HoldAsync("stays", 10_000);
        using var stop = new CancellationTokenSource();
        var churn = Task.Run(async () =>
        {
            for (var round = 0; !stop.IsCancellationRequested; round++)
                await using (await _peer.Locks.Mutex(LockName.Format($"passes:{round}")).AcquireAsync(TimeSpan.Zero))
                    await Task.Yield();
        });

        var names = new HashSet<string>(StringComparer.Ordinal);
        string? cursor = null;
        var pages = 0;
        do
        {
            var page = await Administration.ListAsync("stays:", cursor, size: 500).WithTestTimeout();
            names.UnionWith(page.Locks.Select(info => info.Name.Value));
            cursor = page.Next;
            pages++;
        }
        while (cursor is not null);

        await stop.CancelAsync();
        await churn.WithTestTimeout();
        names.Count.ShouldBe(10_000);
        pages.ShouldBeGreaterThan(10);
    }

    [Fact]
    [NotOnGarnet]
    public async Task Scan_for_one_page_is_bounded_when_few_names_match()
    {
        await HoldAsync("many", 50_000);
        await using var lease = await _peer.Locks.Mutex("rare").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        var firstPage = await Administration.ListAsync("rare").WithTestTimeout();

        firstPage.Next.ShouldNotBeNull();
        (await Administration.ListAllAsync("rare").ToArrayAsync()).Select(info => info.Name.Value).Distinct().ShouldBe(["rare"]);
    }

    [Fact]
    public async Task FindAsync_omits_expired_holders_that_have_not_been_removed_yet()
    {
        await using var liveLease = await _peer.Locks.Semaphore("smtp", 5).AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        // Add a holder that expired long ago. The score is its expiration time in Unix milliseconds.
        await Server.CliAsync("ZADD", "locks:{smtp}", "1", "v1/dead/1/aaaaaaaaaaaa/1s5");

        var found = (await Administration.FindAsync("smtp").WithTestTimeout()).ShouldNotBeNull();

        found.HolderCount.ShouldBe(1);
        found.Permits.ShouldBe(5);
        found.Type.ShouldBe(LockType.Semaphore);
        found.Holders.ShouldHaveSingleItem().LeaseId.ShouldBe(liveLease.LeaseId);
    }

    // Writes the keys of held mutexes named "prefix:1" through "prefix:count" in one call.
    private async Task HoldAsync(string prefix, int count) => await Server.CliAsync(
        "EVAL",
        "for i = 1, ARGV[2] do redis.call('SET', 'locks:{' .. ARGV[1] .. ':' .. i .. '}', 'v1/web-1/12/aaaaaaaaaaaa/' .. i, 'PX', 3600000) end",
        "0",
        prefix,
        count.ToString(CultureInfo.InvariantCulture));
}
