using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;

namespace RedisLocking.InMemory.Tests.Development;

/// <summary>Tests the warnings and exceptions of the rules in <see cref="DeadlockOptions"/>.</summary>
[Tier.Unit]
public sealed class FlowRuleTests : IDisposable
{
    private const string CallSitePattern = @"\S+ \(.*FlowRuleTests\.cs:\d+\)";

    private static readonly TimeSpan Wait = TimeSpan.FromMinutes(1);

    private readonly RecordedLog _warnings = new(LogLevel.Warning);

    public void Dispose() => _warnings.Dispose();

    [Fact]
    public async Task In_development_a_second_request_waits_and_is_logged_with_both_locations()
    {
        using var locks = CreateProvider(new() { DevelopmentHelp = true });
        var first = await locks.Mutex("a").AcquireAsync(Wait);

        // A request that doesn't wait must not add a warning.
        (await locks.Mutex("a").TryAcquireAsync()).ShouldBeNull();

        var waiting = locks.Mutex("a").AcquireAsync(Wait).AsTask();
        await first.DisposeAsync();

        await using var lease = await waiting.WithTestTimeout();
        _warnings.Lines.ShouldHaveSingleItem().ShouldMatch($"requests lock 'a' again at {CallSitePattern}, .* acquired at {CallSitePattern}");
    }

    [Fact]
    public async Task ShareHeld_under_a_lease_from_AcquireAsync_logs_why_it_is_not_shared()
    {
        using var locks = CreateProvider(new());
        await using var outer = await locks.Mutex("a").AcquireAsync(Wait);

        (await locks.Mutex("a", new() { ShareHeld = true }).TryAcquireAsync()).ShouldBeNull();

        _warnings.Lines.ShouldHaveSingleItem().ShouldContain("ShareHeld shares only the lease of RunAsync or [Locked]");
    }

    [Fact]
    public async Task In_development_a_rejected_second_request_reports_both_locations()
    {
        using var locks = CreateProvider(new() { DevelopmentHelp = true, Deadlocks = { Recursion = LockRuleAction.Refuse } });
        await using var first = await locks.Mutex("a").AcquireAsync(Wait);

        var exception = await Should.ThrowAsync<LockHeldByFlowException>(async () => await locks.Mutex("a").AcquireAsync(Wait));

        exception.Message.ShouldMatch($"It was acquired at {CallSitePattern} and requested again at {CallSitePattern}");
    }

    [Fact]
    public async Task Out_of_order_request_can_be_logged_and_allowed()
    {
        using var locks = CreateProvider(new() { Deadlocks = { Detect = false, OutOfOrder = LockRuleAction.Log } });

        await using var foo = await locks.Mutex("Foo").AcquireAsync(Wait);
        await using var bar = await locks.Mutex("Bar").AcquireAsync(Wait);

        _warnings.Lines.ShouldHaveSingleItem().ShouldMatch($"requests lock 'Bar' after 'Foo' at {CallSitePattern}");
    }

    [Fact]
    public void Invalid_deadlock_options_are_rejected_with_their_names()
    {
        GetError(null!).ShouldContain("Deadlocks is null");
        GetError(new() { SearchAfter = TimeSpan.Zero }).ShouldContain("Deadlocks.SearchAfter");
        GetError(new() { Order = ["a", ""] }).ShouldContain("Deadlocks.Order");
        GetError(new() { Order = ["a", "a"] }).ShouldContain("Deadlocks.Order");
        GetError(new() { OutOfOrder = (LockRuleAction)7 }).ShouldContain("Deadlocks.OutOfOrder is 7; it must be Allow, Log or Refuse");

        string GetError(DeadlockOptions options) => Should.Throw<ArgumentException>(() => CreateProvider(new() { Deadlocks = options })).Message;
    }

    private InMemoryLockProvider CreateProvider(InMemoryLockOptions options) => new(options, timeProvider: null, _warnings);
}
