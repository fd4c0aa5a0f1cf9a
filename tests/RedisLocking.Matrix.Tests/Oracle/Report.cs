using System.Collections.Concurrent;
using RedisLocking.Matrix.Tests.Cells;

namespace RedisLocking.Matrix.Tests.Oracle;

/// <summary>Collects the results of all applications.</summary>
internal sealed class Report
{
    private readonly ConcurrentQueue<Failure> _failures = new();
    private readonly ConcurrentDictionary<string, int> _allowed = new();
    private readonly ConcurrentDictionary<Enum, bool> _ran = new();
    private readonly ConcurrentDictionary<Enum, bool> _conflicted = new();
    private int _cells;
    private int _requests;
    private int _conflicts;

    public IEnumerable<Failure> Failures => _failures;

    public ICollection<Enum> CoordinatesThatRan => _ran.Keys;

    public ICollection<Enum> CoordinatesThatConflicted => _conflicted.Keys;

    public string Summary => string.Join('\n', [
        $"{_cells} cells, {_requests} requests, {_conflicts} conflicts, {_failures.Count} failures",
        .. _allowed.OrderBy(entry => entry.Key, StringComparer.Ordinal).Select(entry => $"{entry.Value,6} allowed, {entry.Key}")]);

    public void CountRequest() => Interlocked.Increment(ref _requests);

    public void CountCell(RequestCell cell, bool hasRun)
    {
        Interlocked.Increment(ref _cells);
        CountRequest();
        if (!hasRun)
            return;

        foreach (var coordinate in cell.Coordinates)
            _ran[coordinate] = true;
    }

    public void CountConflict(RequestCell cell)
    {
        Interlocked.Increment(ref _conflicts);
        foreach (var coordinate in cell.EndpointCoordinates)
            _conflicted[coordinate] = true;
    }

    public void RecordAllowance(string reason) => _allowed.AddOrUpdate(reason, 1, (_, count) => count + 1);

    public void RecordFailure(Fault fault, ApplicationCell application, string details) => _failures.Enqueue(new(fault, application, Request: null, details));

    public void RecordFailure(Fault fault, RequestCell cell, string details) => _failures.Enqueue(new(fault, cell.Application, cell, details));
}
