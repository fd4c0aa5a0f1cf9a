using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using RedisLocking.Samples.Tests.Registrations;
using UserRegistration;

namespace RedisLocking.Samples.Tests;

/// <summary>Represents the response after which a client stops retrying.</summary>
/// <param name="Status">201, 409, or an unexpected status.</param>
/// <param name="UserId">The ID of the new user if the status is 201, and otherwise null.</param>
internal sealed record FinalResponse(HttpStatusCode Status, Guid? UserId);

/// <summary>
/// Simulates clients behind a round-robin load balancer. After a connection failure or a retryable response, a client tries the next instance
/// until it knows that its name is registered.
/// </summary>
internal sealed class ConcurrentClients(IReadOnlyList<ApiProcess> servers, int requestsPerName)
{
    private static readonly TimeSpan MaxDuration = TimeSpan.FromMinutes(3);

    private int _turn;

    /// <summary>Gets the unexpected responses and exceptions. A client stops after it receives one.</summary>
    public ConcurrentQueue<string> UnexpectedResults { get; } = [];

    /// <summary>Sends all requests for all names concurrently.</summary>
    public async Task<IReadOnlyList<FinalResponse>> RegisterAsync(IEnumerable<string> names) =>
        await Task.WhenAll(names.SelectMany(name => Enumerable.Range(0, requestsPerName).Select(_ => RegisterAsync(name))));

    private async Task<FinalResponse> RegisterAsync(string name)
    {
        var waited = Stopwatch.StartNew();
        while (waited.Elapsed < MaxDuration)
        {
            var turn = Interlocked.Increment(ref _turn);
            var finalResponse = await TryRegisterAsync(servers[turn % servers.Count], name);
            if (finalResponse is not null)
                return finalResponse;
        }

        throw new TimeoutException($"It was still not known after {MaxDuration.TotalMinutes} minutes whether '{name}' is registered.");
    }

    // Sends one request. Returns null if the client must retry, after waiting as long as the response specifies.
    private async Task<FinalResponse?> TryRegisterAsync(ApiProcess server, string name)
    {
        try
        {
            using var response = await server.Http.PostAsJsonAsync("users", new { userName = name });
            if (response.StatusCode == HttpStatusCode.Created)
            {
                var registration = await response.Content.ReadFromJsonAsync<RegistrationResponse>();
                return new FinalResponse(HttpStatusCode.Created, registration!.Id);
            }

            var problem = await response.ValidateProblemAndReadTypeAsync();
            if (problem == Problems.AlreadyRegisteredType)
                return new FinalResponse(HttpStatusCode.Conflict, UserId: null);

            if (problem is not (Problems.InProgressType or Problems.UnavailableType))
            {
                UnexpectedResults.Enqueue(await response.Content.ReadAsStringAsync());
                return new FinalResponse(response.StatusCode, UserId: null);
            }

            // Add jitter so that the retries don't collide again.
            await Task.Delay(response.Headers.RetryAfter!.Delta!.Value * (1 + Random.Shared.NextDouble()));
        }
        catch (HttpRequestException) when (server.IsKilled)
        {
            // The instance was killed, possibly during the response, so try the next one.
        }
        catch (Exception exception)
        {
            UnexpectedResults.Enqueue($"{exception}");
            throw;
        }

        return null;
    }
}
