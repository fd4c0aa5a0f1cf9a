using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using UserRegistration;

namespace RedisLocking.Samples.Tests;

/// <summary>Clients that send a registration with an idempotency key, and repeat it until they read an answer.</summary>
/// <param name="site">The servers, of which any may answer.</param>
internal sealed class RepeatingClients(CutSite site) : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(30) };
    private int _repeated;

    /// <summary>How many requests were sent after the first one of their client.</summary>
    public int Repeated => _repeated;

    /// <summary>Answers that no client expects. A client that gets one sends nothing more.</summary>
    public ConcurrentQueue<string> Surprises { get; } = [];

    /// <summary>Registers the name once, whatever happens to the requests.</summary>
    /// <returns>The id that the client was told, or null after a surprise.</returns>
    public async Task<Guid?> RegisterAsync(string name)
    {
        var key = Guid.NewGuid().ToString();
        var waited = Stopwatch.StartNew();
        for (var attempt = 0; waited.Elapsed < Patience; attempt++)
        {
            if (attempt > 0)
                Interlocked.Increment(ref _repeated);
            try
            {
                using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(site.NextServer(), "users"))
                {
                    Headers = { { "Idempotency-Key", key } },
                    Content = JsonContent.Create(new { userName = name }),
                };
                using var response = await _http.SendAsync(request);
                if (response.StatusCode == HttpStatusCode.Created)
                    return (await response.Content.ReadFromJsonAsync<RegistrationResponse>())!.Id;

                // Another attempt may still run, or hold a lock of a server that was killed.
                if (response.StatusCode == HttpStatusCode.ServiceUnavailable || (response.StatusCode == HttpStatusCode.Conflict && await response.ProblemTypeAsync() == Problems.InProgressType))
                {
                    await Task.Delay(TimeSpan.FromMilliseconds(Random.Shared.Next(100, 400)));
                    continue;
                }

                Surprises.Enqueue($"{name}: {response.StatusCode} {await response.Content.ReadAsStringAsync()}");
                return null;
            }
            catch (Exception lost) when (lost is HttpRequestException or IOException or SocketException or TaskCanceledException)
            {
                // The answer is lost: the client cannot know whether it is registered.
                await Task.Delay(TimeSpan.FromMilliseconds(Random.Shared.Next(10, 50)));
            }
        }

        Surprises.Enqueue($"{name}: no answer within {Patience.TotalMinutes} minutes");
        return null;
    }

    public void Dispose() => _http.Dispose();
}
