using System.Diagnostics.Metrics;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Diagnostics;

[Tier.Redis]
public sealed class ZeroCountsTests(RedisServerFixture redis)
{
    private static readonly string[] Kinds = ["mutex", "read", "write", "semaphore", "election", "session"];

    [Theory]
    [InlineData("acquisitions", "result", "granted conflict unavailable cancelled")]
    [InlineData("releases", "result", "released not_ours unavailable exchanged")]
    [InlineData("renewals", "result", "renewed refused unavailable")]
    [InlineData("leases.lost", "reason", "expired refused unavailable max_hold forced session shutdown")]
    [InlineData("handoffs", "handoff", "local remote promoted")]
    [InlineData("leases.held", null, "")]
    [InlineData("claims.expired", null, "")]
    [InlineData("deadlocks", null, "")]
    [InlineData("deadlock.victims", null, "")]
    public void Listener_that_starts_after_the_provider_receives_zero_for_each_counter_series(string counter, string? tag, string values)
    {
        using var factory = new Measurements();
        using var locks = new RedisLockProvider(new RedisLockOptions { ConnectionString = redis.Server.ConnectionString }, meterFactory: factory);
        using var lateListener = new Measurements(factory);

        Collect(factory);

        var name = $"redislocking.{counter}";
        lateListener.Tags(name).ShouldBe(Kinds.SelectMany(kind => values.Split(' ').Select(value => FormatTags(kind, tag, value))), ignoreOrder: true);
        lateListener.Tags(name).SelectMany(tags => lateListener.Values(name, tags)).ShouldAllBe(value => value == 0);
        lateListener.Values("redislocking.sweeps", "").ShouldBe([0]);
    }

    private static string FormatTags(string kind, string? tag, string value) => tag is null
        ? $"redislocking.lock.kind={kind}"
        : string.Join(' ', new[] { $"redislocking.lock.kind={kind}", $"redislocking.{tag}={value}" }.Order(StringComparer.Ordinal));

    // Collects the observable instruments, as an exporter does before it reads its sums.
    private static void Collect(IMeterFactory factory)
    {
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, self) =>
        {
            if (instrument.Meter.Scope == factory)
                self.EnableMeasurementEvents(instrument);
        };
        listener.Start();
        listener.RecordObservableInstruments();
    }
}
