using System.Runtime.ExceptionServices;
using Microsoft.AspNetCore.Http;
using RedisLocking.Benchmarks.Harness;

namespace RedisLocking.Benchmarks.Registrations;

/// <summary>Represents the result of one turn. The costs are those of this process for one request.</summary>
/// <param name="Load">The rate and the allocations.</param>
/// <param name="CpuMicroseconds">The CPU time.</param>
/// <param name="Exceptions">The exceptions that were thrown, even if they were caught.</param>
/// <param name="RoundTrips">The round trips to the database server, or zero if there's no server.</param>
/// <param name="Servers">The CPU time of the servers.</param>
internal sealed record RegistrationTurn(LoadResult Load, double CpuMicroseconds, double Exceptions, double RoundTrips, ServerCpuTimes Servers);

/// <summary>Sends registrations from concurrent callers. Each request has a new address, so no two requests conflict.</summary>
/// <param name="database">The database of the applications.</param>
/// <param name="redis">A connection to the Redis server of the applications.</param>
/// <param name="work">The work of each request.</param>
/// <param name="callers">The number of callers, each of which waits for its response before it sends the next request.</param>
/// <param name="stop">A token that stops waiting for the callers.</param>
internal sealed class RegistrationLoad(RegistrationDatabase database, RedisClient redis, RegistrationWork work, int callers, CancellationToken stop)
{
    private readonly string _path = RegistrationEndpoints.GetPath(work);
    private long _exceptions;

    private long RoundTrips => database.Network?.DelayedChunks ?? 0;

    /// <summary>Returns the JSON of a user with a new address.</summary>
    public static string CreateBody() => $$"""{"email":"{{Guid.NewGuid():N}}@example.com"}""";

    public async Task<RegistrationTurn> RunTurnAsync(RegistrationApp app, TimeSpan length)
    {
        var connections = await Task.WhenAll(Enumerable.Range(0, callers).Select(_ => HttpConnection.OpenAsync(app.Address)));
        AppDomain.CurrentDomain.FirstChanceException += OnException;
        try
        {
            return await MeasureAsync(connections, length);
        }
        finally
        {
            AppDomain.CurrentDomain.FirstChanceException -= OnException;
            foreach (var connection in connections)
                connection.Dispose();
        }
    }

    private async Task<RegistrationTurn> MeasureAsync(HttpConnection[] connections, TimeSpan length)
    {
        var serversBefore = await ServerCpuTimes.ReadAsync(database, redis);
        var cpuBefore = Environment.CpuUsage.TotalTime;
        var exceptionsBefore = _exceptions;
        var roundTripsBefore = RoundTrips;
        var load = await Load.RunAsync(callers, length, (caller, clock) => SendAsync(connections[caller], clock), stop);
        var cpu = Environment.CpuUsage.TotalTime - cpuBefore;
        var exceptions = _exceptions - exceptionsBefore;
        var roundTrips = RoundTrips - roundTripsBefore;
        double requests = load.Operations;
        var serversAfter = await ServerCpuTimes.ReadAsync(database, redis);
        var servers = serversAfter.GetAverageSince(serversBefore, requests);
        return new RegistrationTurn(load, cpu.TotalMicroseconds / requests, exceptions / requests, roundTrips / requests, servers);
    }

    private async Task<long> SendAsync(HttpConnection connection, TurnClock clock)
    {
        var requests = 0L;
        for (; clock.IsRunning; requests++)
        {
            var idempotencyKey = work == RegistrationWork.Insert ? Guid.NewGuid().ToString() : null;
            var response = await connection.SendAsync("POST", _path, CreateBody(), idempotencyKey);
            if (response.Status != StatusCodes.Status204NoContent)
                throw new InvalidOperationException($"{_path} returned {response.Status} for an unused address.");
        }

        return requests;
    }

    private void OnException(object? sender, FirstChanceExceptionEventArgs eventArgs) => Interlocked.Increment(ref _exceptions);
}
