using System.Net;
using RedisLocking.ExactlyOnce.Shop;
using RedisLocking.TestSupport;

namespace RedisLocking.ExactlyOnce.Tests.Sites;

/// <summary>Runs the shop as a separate process, and sends requests to it.</summary>
internal sealed class ShopServer : IAsyncDisposable
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(120);

    private readonly string _directory = Directory.CreateTempSubdirectory("redis-locking-shop-").FullName;
    private readonly HttpClient _http = new() { BaseAddress = new Uri($"http://127.0.0.1:{LoopbackPort.Pick()}"), Timeout = MaxWait };

    public ShopServer(string assemblyPath, IEnumerable<string> settings) => Process = ServerProcess.Start(
        _directory,
        ["dotnet", assemblyPath, $"--urls={_http.BaseAddress}", "--Logging:LogLevel:Default=Warning",
            "--Logging:LogLevel:Microsoft.Hosting.Lifetime=Information", .. settings]);

    public ServerProcess Process { get; }

    public HttpClient Http => _http;

    /// <summary>Gets a value indicating whether a request is blocked at its stop point.</summary>
    public bool HasStoppedRequest => File.Exists(StopFile);

    private string StopFile => Path.Combine(_directory, RequestStop.FileName);

    public async Task WaitUntilStartedAsync()
    {
        await Eventually.BecomesTrueAsync(
            () => Process.HasExited || Process.Log.Contains("Application started", StringComparison.Ordinal), "the shop has started", MaxWait);
        Process.HasExited.ShouldBeFalse(Process.Log);
    }

    /// <summary>Retries the request for as long as the shop returns a retryable status, as a client must.</summary>
    public async Task<RegistrationResponse> RegisterAsync(Registration registration)
    {
        RegistrationResponse result = null!;
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                result = await SendAsync(registration);
                return !result.IsRetryable;
            },
            "a registration gets a final response",
            MaxWait);
        return result;
    }

    /// <summary>Sends a new registration, and pauses the process with SIGSTOP when the request reaches the stop point.</summary>
    public async Task<(Registration Registration, Task<RegistrationResponse> Response)> StopAtAsync(string route, StopPoint point)
    {
        var registration = Registration.New(route);
        var result = SendAsync(registration, point);
        await Eventually.BecomesTrueAsync(HasReachedAsync, $"a request is at the point {point}", MaxWait);
        Process.Pause();
        ContinueRequest();
        return (registration, result);

        // On a busy machine, a request can lose its short lease before it reaches the stop point. A new request then replaces it.
        async Task<bool> HasReachedAsync()
        {
            if (result.IsCompleted)
            {
                (await result).Status.ShouldBe(HttpStatusCode.ServiceUnavailable, $"The request completed without stopping at {point}.");
                registration = Registration.New(route);
                result = SendAsync(registration, point);
            }

            return HasStoppedRequest;
        }
    }

    /// <summary>Unblocks the request that is at its stop point, if any.</summary>
    public void ContinueRequest() => File.Delete(StopFile);

    public async Task<User[]> FindUsersAsync(Registration registration) => (await _http.GetFromJsonAsync<User[]>($"/users?email={registration.Email}"))!;

    public async ValueTask DisposeAsync()
    {
        await Process.DisposeAsync();
        _http.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    private string GetEndOfLog()
    {
        const int MaxLines = 40;
        var withoutStackFrames = Process.Log.Split('\n').Where(line => !line.TrimStart().StartsWith("at ", StringComparison.Ordinal));
        return string.Join('\n', withoutStackFrames.TakeLast(MaxLines));
    }

    private async Task<RegistrationResponse> SendAsync(Registration registration, StopPoint? point = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, registration.Route) { Content = JsonContent.Create(new NewUser(registration.Email)) };
        request.Headers.Add("Idempotency-Key", $"\"{registration.Key}\"");
        if (point is not null)
            request.Headers.Add(RequestStop.Header, $"{point}");

        using var response = await _http.SendAsync(request);
        if (response.StatusCode is not (HttpStatusCode.Created or HttpStatusCode.BadRequest or HttpStatusCode.Conflict or HttpStatusCode.ServiceUnavailable))
            Assert.Fail($"The shop returned {response.StatusCode}. The end of its log:{Environment.NewLine}{GetEndOfLog()}");
        var user = response.IsSuccessStatusCode ? await response.Content.ReadFromJsonAsync<User>() : null;
        return new RegistrationResponse(response.StatusCode, response.Headers.Location?.OriginalString, user);
    }
}
