using System.Diagnostics;
using RedisLocking.Benchmarks.Carts;
using RedisLocking.Benchmarks.Harness;

namespace RedisLocking.Benchmarks.Workers;

/// <summary>Runs the callers of one process. Each orders another random cart immediately after its previous order has completed.</summary>
internal sealed class CartWork(CartShop shop, CartsRequest request)
{
    // A timer can fire slightly early relative to the stopwatch.
    private static readonly TimeSpan TimerError = TimeSpan.FromMilliseconds(10);

    private readonly long _end = SharedStart.Add(request.StartAt, request.Length);

    public async Task<WorkerReply> RunAsync(CancellationToken cancellationToken)
    {
        using var delays = new DelayLine<TaskCompletionSource>(request.Work, done => done.SetResult());
        using var turnOver = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        turnOver.CancelAfter(SharedStart.TimeUntil(_end) + TimerError);
        await SharedStart.WaitAsync(request.StartAt, cancellationToken);
        var callers = Enumerable.Range(0, request.Callers).Select(_ => Task.Run(() => RunCallerAsync(WorkAsync, turnOver.Token), cancellationToken));
        var replies = await Task.WhenAll(callers);
        return new CartsReply([.. replies.SelectMany(reply => reply.Holds)], replies.Max(reply => reply.MaxWait));

        Task WorkAsync()
        {
            var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            delays.Add(done);
            return done.Task;
        }
    }

    // A wait that is unfinished at the end of the turn is measured until then, so a starved cart shows up in the longest wait.
    private async Task<CartsReply> RunCallerAsync(Func<Task> work, CancellationToken turnOver)
    {
        var holds = new List<CartHold>();
        var maxWait = 0L;
        for (var requestedAt = request.StartAt; requestedAt < _end; requestedAt = Stopwatch.GetTimestamp())
        {
            try
            {
                var hold = await shop.OrderAsync(Catalog.ChooseCart(request.Lines, request.HotShare), work, turnOver);
                holds.Add(hold);
                maxWait = Math.Max(maxWait, Math.Min(hold.From, _end) - requestedAt);
            }
            catch (OperationCanceledException) when (turnOver.IsCancellationRequested)
            {
                return new CartsReply(holds, Math.Max(maxWait, _end - requestedAt));
            }
        }

        return new CartsReply(holds, maxWait);
    }
}
