using System.Net;
using DuplicateRegistrations.CommandLine;
using DuplicateRegistrations.Processes;

namespace DuplicateRegistrations.Registrations;

/// <summary>Starts the servers, sends bursts of requests to them, and then checks the stored data.</summary>
internal sealed class RegistrationRun(JobOptions options, SharedRedis redis, bool useLock, Action<int> reportProgress)
{
    private const int WelcomePoints = 100;
    private const int WarmUpAttempts = 10;

    private readonly string[] _users = [.. Enumerable.Range(1, options.Users).Select(number => $"user-{number}")];
    private readonly string _keySpace = redis.NewKeySpace(useLock ? "with-lock" : "without-lock");

    public async Task<RunResult> ExecuteAsync(CancellationToken cancellationToken)
    {
        await using var site = await RegistrationSite.StartAsync(options.Servers, useLock, redis.Endpoint, _keySpace, cancellationToken);
        using var client = new RegistrationClient();
        await WarmUpAsync(site, client, cancellationToken);

        var responses = new ResponseCounts();
        for (var done = 0; done < _users.Length; done++)
        {
            reportProgress(done);
            await SendBurstAsync(site, client, _users[done], responses, cancellationToken);
        }

        reportProgress(_users.Length);
        var result = await InspectAsync(site, client, responses, redis.CountLocks(_keySpace), cancellationToken);
        if (!useLock)
            return result;

        var lostResponses = await LostResponseResult.RunAsync(site, client, options.Users, cancellationToken);
        return result with { LostAnswers = lostResponses };
    }

    // A server's first request is by far its slowest, so warm up every server before the first burst. On a busy machine, the first requests
    // can time out and return 503.
    private static async Task WarmUpAsync(RegistrationSite site, RegistrationClient client, CancellationToken cancellationToken)
    {
        foreach (var api in site.Apis)
        {
            for (var attempt = 1; ; attempt++)
            {
                try
                {
                    await client.CheckHealthAsync(api, cancellationToken);
                    await client.GetRowsAsync(api, "warm-up", cancellationToken);
                    await client.GetPointsAsync(api, Guid.Empty, cancellationToken);
                    break;
                }
                catch (HttpRequestException busy) when (busy.StatusCode == HttpStatusCode.ServiceUnavailable && attempt < WarmUpAttempts)
                {
                    continue;
                }
            }
        }
    }

    private async Task SendBurstAsync(
        RegistrationSite site, RegistrationClient client, string user, ResponseCounts responses, CancellationToken cancellationToken)
    {
        var requests = Enumerable.Range(0, options.Requests).Select(async number =>
        {
            var outcome = await client.RegisterAsync(site.Apis[number % site.Apis.Count], user, cancellationToken);
            responses.Add(outcome);
        });
        await Task.WhenAll(requests);
    }

    private async Task<RunResult> InspectAsync(
        RegistrationSite site, RegistrationClient client, ResponseCounts responses, int locksLeft, CancellationToken cancellationToken)
    {
        var stored = 0;
        var onceEach = true;
        foreach (var user in _users)
        {
            var rows = await client.GetRowsAsync(site.Apis[0], user, cancellationToken);
            stored += rows.Count;
            if (rows is not [var row])
            {
                onceEach = false;
                continue;
            }

            var userPoints = await client.GetPointsAsync(site.Apis[0], row.Id, cancellationToken);
            onceEach &= userPoints == WelcomePoints;
        }

        var points = await client.GetTotalPointsAsync(site.PointsService, cancellationToken);
        return new RunResult(_users.Length, responses, stored, points, locksLeft, onceEach && points == (long)WelcomePoints * _users.Length);
    }
}
