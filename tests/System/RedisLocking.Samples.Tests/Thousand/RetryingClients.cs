using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using RedisLocking.Samples.Tests.Registrations;
using UserRegistration;

namespace RedisLocking.Samples.Tests;

/// <summary>Simulates clients that retry a registration with an idempotency key until they receive a response.</summary>
/// <param name="site">The instances that receive the requests.</param>
internal sealed class RetryingClients(UnreliableSite site) : IDisposable
{
    private static readonly TimeSpan MaxDuration = TimeSpan.FromMinutes(3);

    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(30) };
    private int _retries;

    /// <summary>Gets the total number of retries.</summary>
    public int Retries => _retries;

    /// <summary>Gets the unexpected responses. A client stops after it receives one.</summary>
    public ConcurrentQueue<string> UnexpectedResults { get; } = [];

    /// <summary>Registers a name, retrying failed requests.</summary>
    /// <returns>The user's ID, or null after an unexpected response.</returns>
    public async Task<Guid?> RegisterAsync(string name)
    {
        var key = Guid.NewGuid().ToString();
        var waited = Stopwatch.StartNew();
        for (var attempt = 0; waited.Elapsed < MaxDuration; attempt++)
        {
            if (attempt > 0)
                Interlocked.Increment(ref _retries);
            try
            {
                using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(site.GetNextAddress(), "users"))
                {
                    Headers = { { "Idempotency-Key", key } },
                    Content = JsonContent.Create(new { userName = name }),
                };
                using var response = await _http.SendAsync(request);
                if (response.StatusCode == HttpStatusCode.Created)
                    return (await response.Content.ReadFromJsonAsync<RegistrationResponse>())!.Id;

                // Another attempt might still be running, or a killed instance might still hold the lock.
                var problemType = response.StatusCode == HttpStatusCode.Conflict ? await response.ValidateProblemAndReadTypeAsync() : null;
                if (response.StatusCode == HttpStatusCode.ServiceUnavailable || problemType == Problems.InProgressType)
                {
                    await Task.Delay(TimeSpan.FromMilliseconds(Random.Shared.Next(100, 400)));
                    continue;
                }

                UnexpectedResults.Enqueue($"{name}: {response.StatusCode} {await response.Content.ReadAsStringAsync()}");
                return null;
            }
            catch (Exception lost) when (lost is HttpRequestException or IOException or SocketException or TaskCanceledException)
            {
                // The response was lost, so the client doesn't know whether it's registered.
                await Task.Delay(TimeSpan.FromMilliseconds(Random.Shared.Next(10, 50)));
            }
        }

        UnexpectedResults.Enqueue($"{name}: no response within {MaxDuration.TotalMinutes} minutes");
        return null;
    }

    public void Dispose() => _http.Dispose();
}
