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
            var result = attempt.FirstOrDefault(historyEvent => historyEvent is Granted or Refused or Unavailable);
            var end = result?.At ?? (history.GetExitTime(request.Process) is var ended && ended < history.End ? ended : history.End);
            var stopped = stops[request.Process].Aggregate(TimeSpan.Zero, (sum, stop) => sum + GetOverlap(stop, request.At, end));
            if (end - request.At - stopped <= request.Wait + tolerance)
                continue;

            var sentence = result is null ? "has not ended" : "ended";
            HistoryEvent[] shown = result is null ? [request] : [request, result];
            yield return Violation.Create(
                this,
                history,
                $"ask {request.AttemptId} of {request.Process} {sentence} {(end - request.At).TotalSeconds:0.0} s after it was sent",
                shown);
        }
    }

    private static TimeSpan GetOverlap(Fault stop, TimeSpan from, TimeSpan until)
    {
        var shared = (stop.Until < until ? stop.Until : until) - (stop.At > from ? stop.At : from);
        return shared > TimeSpan.Zero ? shared : TimeSpan.Zero;
    }
}
