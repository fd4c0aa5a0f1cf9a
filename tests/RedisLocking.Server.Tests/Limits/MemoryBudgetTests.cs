using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using RedisLocking.Server.Bodies;
using RedisLocking.Server.Problems;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Limits;

[Tier.Unit]
public sealed class MemoryBudgetTests : IDisposable
{
    private const int Limit = 1024 * 1024;
    private const int DisconnectedEventId = 27;

    private readonly FakeTimeProvider _time = new();
    private readonly RecordedLog _log = new(LogLevel.Warning);
    private readonly MemoryBudget _budget;

    public MemoryBudgetTests() => _budget = new MemoryBudget(Limit, long.MaxValue, _time, new SlowClients(_time, _log.CreateLogger<SlowClients>()));

    public void Dispose()
    {
        _budget.Dispose();
        _log.Dispose();
    }

    [Fact]
    public async Task Slow_client_is_disconnected_only_while_another_request_is_queued()
    {
        using var slow = await _budget.ReserveAsync(new DefaultHttpContext(), Limit);
        slow.StartTransfer();

        _time.Advance(TimeSpan.FromMinutes(1));
        _log.CountEvent(DisconnectedEventId).ShouldBe(0);

        var queued = _budget.ReserveAsync(new DefaultHttpContext(), Limit).AsTask();

        // The transfer has already exceeded its time limit, so the next periodic check disconnects the client.
        _time.Advance(TimeSpan.FromSeconds(3));
        _log.CountEvent(DisconnectedEventId).ShouldBe(1);

        slow.Dispose();
        (await queued.WithTestTimeout()).Dispose();
    }

    [Fact]
    public async Task Queued_request_gets_429_and_a_holder_that_is_not_waiting_for_its_client_stays_connected()
    {
        using var holder = await _budget.ReserveAsync(new DefaultHttpContext(), Limit);
        holder.StartTransfer();
        holder.EndTransfer();
        var queued = _budget.ReserveAsync(new DefaultHttpContext(), Limit).AsTask();

        await Eventually.BecomesTrueAsync(AdvanceAndCheck, "the request is rejected");

        (await Should.ThrowAsync<ProblemException>(queued)).Status.ShouldBe(StatusCodes.Status429TooManyRequests);
        _log.CountEvent(DisconnectedEventId).ShouldBe(0);

        bool AdvanceAndCheck()
        {
            _time.Advance(MemoryBudget.MaxQueueTime);
            return queued.IsCompleted;
        }
    }
}
