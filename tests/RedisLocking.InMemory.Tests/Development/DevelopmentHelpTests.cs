using System.Globalization;
using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;

namespace RedisLocking.InMemory.Tests.Development;

/// <summary>Tests the diagnostics that help a developer find incorrect use of locks.</summary>
[Tier.Unit]
public sealed class DevelopmentHelpTests : IDisposable
{
    private static readonly TimeSpan Wait = TimeSpan.FromMinutes(1);

    private readonly RecordedLog _warnings = new(LogLevel.Warning);
    private readonly InMemoryLockProvider _locks;

    public DevelopmentHelpTests() => _locks = new InMemoryLockProvider(new InMemoryLockOptions { DevelopmentHelp = true }, timeProvider: null, _warnings);

    public void Dispose() => _locks.Dispose();

    [Fact]
    public async Task Reentrant_request_reports_where_the_lock_was_acquired_and_requested_again()
    {
        var exception = await Should.ThrowAsync<LockHeldByFlowException>(() => ShipAsync(InvoiceAsync).WithTestTimeout());

        exception.Message.ShouldMatch(@"^Lock 'order:42' is already held by this async flow, which would wait for itself\. " +
            @"It was acquired at RedisLocking\.InMemory\.Tests\.Development\.DevelopmentHelpTests\.ShipAsync \(.*DevelopmentHelpTests\.cs:\d+\) " +
            @"and requested again at RedisLocking\.InMemory\.Tests\.Development\.DevelopmentHelpTests\.InvoiceAsync \(.*DevelopmentHelpTests\.cs:\d+\)\. ");
    }

    [Fact]
    public async Task Opposite_lock_orders_are_reported_once_with_both_locations()
    {
        for (var round = 0; round < 3; round++)
        {
            await OrderThenStockAsync();
            await StockThenOrderAsync();
        }

        var hint = _warnings.Lines.ShouldHaveSingleItem();
        hint.ShouldStartWith(
            "Deadlock hint: locks 'stock:7' and 'order:42' are acquired in opposite orders. 'order:42' is requested while 'stock:7' is held at ");
        hint.ShouldMatch(@"at .*\.StockThenOrderAsync \(.*\), and the reverse occurs at .*\.OrderThenStockAsync \(");
    }

    [Fact]
    public async Task Opposite_orders_are_also_reported_for_AllOf_and_outer_locks()
    {
        await _locks.AllOf("a", "b").RunAsync(Wait, (_, _) => _locks.Mutex("between").RunAsync(Wait, (_, _) => _locks.Mutex("c").RunAsync(Wait, DoNothing)));
        await _locks.Mutex("c").RunAsync(Wait, (_, _) => _locks.AllOf("x", "b").RunAsync(Wait, DoNothing));

        _warnings.Lines.ShouldHaveSingleItem().ShouldContain("locks 'c' and 'b'");
    }

    [Fact]
    public async Task Consistent_order_and_requests_without_a_wait_produce_no_hint()
    {
        await OrderThenStockAsync();
        await OrderThenStockAsync();

        // The order is reversed here, but the inner request doesn't wait.
        await _locks.Mutex("stock:7").RunAsync(Wait, (_, _) => _locks.Mutex("order:42").RunAsync(DoNothing));

        // These locks aren't nested, so they have no order.
        await _locks.Mutex("order:42").RunAsync(Wait, DoNothing);
        await _locks.Mutex("stock:7").RunAsync(Wait, DoNothing);

        _warnings.Lines.ShouldBeEmpty();
    }

    [Fact]
    [Tier.System, CpuIntensive]
    public async Task Hints_are_still_reported_after_thousands_of_lock_names()
    {
        // Exceed the 1,024 lock orders that the provider tracks.
        for (var number = 0; number < 3000; number++)
            await _locks.Mutex("outer")
                .RunAsync(Wait, (_, _) => _locks.Mutex("inner:" + number.ToString(CultureInfo.InvariantCulture)).RunAsync(Wait, DoNothing));

        await OrderThenStockAsync();
        await StockThenOrderAsync();

        _warnings.Lines.ShouldHaveSingleItem();
    }

    [Fact]
    public async Task Without_DevelopmentHelp_no_locations_or_hints_are_reported()
    {
        using var locks = new InMemoryLockProvider(options: null, timeProvider: null, _warnings);

        await locks.Mutex("a").RunAsync(Wait, (_, _) => locks.Mutex("b").RunAsync(Wait, DoNothing));
        await locks.Mutex("b").RunAsync(Wait, (_, _) => locks.Mutex("a").RunAsync(Wait, DoNothing));
        var exception = await Should.ThrowAsync<LockHeldByFlowException>(
            () => locks.Mutex("a").RunAsync((_, _) => locks.Mutex("a").RunAsync(DoNothing)).WithTestTimeout());

        exception.Message.ShouldBe("Lock 'a' is already held by this async flow, which would wait for itself. "
            + "If this is independent background work that the holder does not await, start its task inside 'using (ExecutionContext.SuppressFlow())'.");
        _warnings.Lines.ShouldBeEmpty();
    }

    private static Task DoNothing(ILockLease lease, CancellationToken cancellationToken) => Task.CompletedTask;

    private async Task ShipAsync(Func<Task> then) => await _locks.Mutex("order:42").RunAsync((_, _) => then());

    private async Task InvoiceAsync()
    {
        await Task.Yield();
        await using var lease = await _locks.Mutex("order:42").AcquireAsync(Wait);
    }

    private async Task OrderThenStockAsync() => await _locks.Mutex("order:42").RunAsync(Wait, (_, _) => _locks.Mutex("stock:7").RunAsync(Wait, DoNothing));

    private async Task StockThenOrderAsync() => await _locks.Mutex("stock:7").RunAsync(Wait, (_, _) => _locks.Mutex("order:42").RunAsync(Wait, DoNothing));
}
