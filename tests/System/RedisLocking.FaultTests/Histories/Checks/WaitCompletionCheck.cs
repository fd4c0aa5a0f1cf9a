namespace RedisLocking.FaultTests.Histories.Checks;

/// <summary>
/// Checks that every acquire attempt completes soon after its wait time. Time during which the process was paused or had exited isn't counted.
/// </summary>
internal sealed class WaitCompletionCheck(TimeSpan tolerance) : IHistoryCheck
{
    public string Name => "every wait ends";

    public IEnumerable<Violation> Find(History history)
    {
        ILookup<string, Fault> stops = history.Events.OfType<Fault>().Where(fault => fault.StallsProcess).ToLookup(fault => fault.Process);
        foreach (var attempt in history.Attempts)
        {
            var request = (Requested)attempt[0];
            var result = attempt.FirstOrDefault(historyEvent => historyEvent is Granted or Rejected or Unavailable);
            var exitTime = history.GetExitTime(request.Process);
            var observedUntil = exitTime < history.End ? exitTime : history.End;
            var end = result?.At ?? observedUntil;
            var stopped = stops[request.Process].Aggregate(TimeSpan.Zero, (sum, stop) => sum + GetOverlap(stop, request.At, end));
            if (end - request.At - stopped <= request.Wait + tolerance)
                continue;

            var outcome = result is null ? "was still pending" : "completed";
            HistoryEvent[] shown = result is null ? [request] : [request, result];
            yield return Violation.Create(
                this,
                history,
                $"attempt {request.AttemptId} of {request.Process} {outcome} {(end - request.At).TotalSeconds:0.0} s after it was sent",
                shown);
        }
    }

    private static TimeSpan GetOverlap(Fault stop, TimeSpan from, TimeSpan until)
    {
        var start = stop.At > from ? stop.At : from;
        var end = stop.Until < until ? stop.Until : until;
        return end > start ? end - start : TimeSpan.Zero;
    }
}
