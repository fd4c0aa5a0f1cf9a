using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;

namespace RedisLocking.InMemory.Tests.Development;

/// <summary>Tests the warnings and exceptions of the rules in <see cref="DeadlockOptions"/>.</summary>
[Tier.Unit]
public sealed class FlowRuleTests : IDisposable
{
    private const string Site = @"\S+ \(.*FlowRuleTests\.cs:\d+\)";

    private static readonly TimeSpan Wait = TimeSpan.FromMinutes(1);

    private readonly RecordedLog _warnings = new(LogLevel.Warning);

    public void Dispose() => _warnings.Dispose();

    [Fact]
    public async Task In_development_a_second_request_waits_and_is_logged_with_both_places()
    {
        using var locks = Open(new() { DevelopmentHelp = true });
        var first = await locks.Mutex("a").AcquireAsync(Wait);
        (await locks.Mutex("a").TryAcquireAsync()).ShouldBeNull();

        var second = locks.Mutex("a").AcquireAsync(Wait).AsTask();
        await first.DisposeAsync();

        await using var granted = await second.WithPatience();
        _warnings.Lines.ShouldHaveSingleItem().ShouldMatch($"requests lock 'a' again at {Site}, .* acquired at {Site}");
    }

    [Fact]
    public async Task ShareHeld_under_a_lease_of_AcquireAsync_is_told_why_it_shares_nothing()
    {
        using var locks = Open(new());
        await using var outer = await locks.Mutex("a").AcquireAsync(Wait);

        (await locks.Mutex("a", new() { ShareHeld = true }).TryAcquireAsync()).ShouldBeNull();

        _warnings.Lines.ShouldHaveSingleItem().ShouldContain("ShareHeld shares only the lease of RunAsync or [Locked]");
    }

    [Fact]
    public async Task In_development_a_refused_second_request_names_both_places()
    {
        using var locks = Open(new() { DevelopmentHelp = true, Deadlocks = { Recursion = LockRuleAction.Refuse } });
        await using var first = await locks.Mutex("a").AcquireAsync(Wait);

        var refused = await Should.ThrowAsync<LockHeldByFlowException>(async () => await locks.Mutex("a").AcquireAsync(Wait));

        refused.Message.ShouldMatch($"It was acquired at {Site} and requested again at {Site}");
    }

    [Fact]
    public async Task A_request_against_the_order_can_be_logged_and_granted()
    {
        using var locks = Open(new() { Deadlocks = { Detect = false, OutOfOrder = LockRuleAction.Log } });

        await using var foo = await locks.Mutex("Foo").AcquireAsync(Wait);
        await using var bar = await locks.Mutex("Bar").AcquireAsync(Wait);

        _warnings.Lines.ShouldHaveSingleItem().ShouldMatch($"requests lock 'Bar' after 'Foo' at {Site}");
    }

    [Fact]
    public void Invalid_options_are_refused_by_their_names()
    {
        Mistake(null!).ShouldContain("Deadlocks is null");
        Mistake(new() { SearchAfter = TimeSpan.Zero }).ShouldContain("Deadlocks.SearchAfter");
        Mistake(new() { Order = ["a", ""] }).ShouldContain("Deadlocks.Order");
        Mistake(new() { Order = ["a", "a"] }).ShouldContain("Deadlocks.Order");
        Mistake(new() { OutOfOrder = (LockRuleAction)7 }).ShouldContain("Deadlocks.OutOfOrder is 7; it must be Allow, Log or Refuse");

        string Mistake(DeadlockOptions options) => Should.Throw<ArgumentException>(() => Open(new() { Deadlocks = options })).Message;
    }

    private InMemoryLockProvider Open(InMemoryLockOptions options) => new(options, timeProvider: null, _warnings);
}
