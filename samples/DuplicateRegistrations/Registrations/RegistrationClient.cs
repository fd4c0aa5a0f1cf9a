using System.Net;
using System.Text.Json;

namespace DuplicateRegistrations.Registrations;

/// <summary>Sends HTTP requests to the API servers and the points service.</summary>
internal sealed class RegistrationClient : IDisposable
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(20);

    // The servers run on this machine, which a proxy from HTTP_PROXY can't reach.
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(60) };

    public async Task<RegistrationOutcome> RegisterAsync(Uri api, string userName, CancellationToken cancellationToken)
    {
        try
        {
            using var response = await _http.PostAsJsonAsync(new Uri(api, "users"), new { userName }, cancellationToken);
            if (response.StatusCode == HttpStatusCode.Created)
                return new RegistrationOutcome(OutcomeKind.Created, "created");

            var problem = await response.Content.ReadFromJsonAsync<Problem>(cancellationToken);
            return new RegistrationOutcome(GetKind(response.StatusCode, problem?.Type), $"status {(int)response.StatusCode}, {problem?.Type}");
        }
        catch (Exception failure) when (failure is HttpRequestException or JsonException or TaskCanceledException { InnerException: TimeoutException })
        {
            return new RegistrationOutcome(OutcomeKind.Unexpected, failure.Message);
        }
    }

    /// <summary>Sends a registration with an idempotency key, and disconnects after a timeout.</summary>
    /// <returns>true if the response arrived in time; otherwise, false.</returns>
    public async Task<bool> TryRegisterAsync(Uri api, string userName, Guid key, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var disconnect = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        disconnect.CancelAfter(timeout);
        try
        {
            using var response = await SendAsync(api, userName, key, disconnect.Token);
            return true;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <summary>Retries the registration while it's in progress or the server is unavailable.</summary>
    /// <returns>The user's ID, or null if the final response isn't 201.</returns>
    public async Task<Guid?> RetryRegistrationAsync(Uri api, string userName, Guid key, CancellationToken cancellationToken)
    {
        while (true)
        {
            using var response = await SendAsync(api, userName, key, cancellationToken);
            if (response.StatusCode == HttpStatusCode.Created)
            {
                var user = await response.Content.ReadFromJsonAsync<UserRow>(cancellationToken);
                return user!.Id;
            }

            if (response.StatusCode != HttpStatusCode.ServiceUnavailable)
            {
                var problem = await response.Content.ReadFromJsonAsync<Problem>(cancellationToken);
                if (GetKind(response.StatusCode, problem?.Type) != OutcomeKind.InProgress)
                    return null;
            }

            await Task.Delay(RetryDelay, cancellationToken);
        }
    }

    /// <summary>Calls the health check, which makes the server open its connection for locks.</summary>
    public Task CheckHealthAsync(Uri api, CancellationToken cancellationToken) => _http.GetStringAsync(new Uri(api, "health"), cancellationToken);

    /// <summary>Returns the rows that are stored for a user name.</summary>
    public async Task<IReadOnlyList<UserRow>> GetRowsAsync(Uri api, string userName, CancellationToken cancellationToken)
    {
        var rows = await _http.GetFromJsonAsync<UserRow[]>(new Uri(api, $"users?userName={Uri.EscapeDataString(userName)}"), cancellationToken);
        return rows ?? [];
    }

    public async Task<int> GetPointsAsync(Uri api, Guid userId, CancellationToken cancellationToken)
    {
        var balance = await _http.GetFromJsonAsync<Balance>(new Uri(api, $"points/{userId}"), cancellationToken);
        return balance!.Points;
    }

    /// <summary>Returns the total number of points that the points service has granted.</summary>
    public async Task<long> GetTotalPointsAsync(Uri pointsService, CancellationToken cancellationToken)
    {
        var total = await _http.GetFromJsonAsync<Total>(new Uri(pointsService, "points"), cancellationToken);
        return total!.Points;
    }

    public void Dispose() => _http.Dispose();

    private async Task<HttpResponseMessage> SendAsync(Uri api, string userName, Guid key, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(api, "users"))
        {
            Headers = { { "Idempotency-Key", key.ToString() } },
            Content = JsonContent.Create(new { userName }),
        };
        return await _http.SendAsync(request, cancellationToken);
    }

    private static OutcomeKind GetKind(HttpStatusCode status, string? problem) => (status, problem) switch
    {
        (HttpStatusCode.Conflict, "urn:redislocking:samples:RegistrationInProgress") => OutcomeKind.InProgress,
        (HttpStatusCode.Conflict, "urn:redislocking:samples:UserAlreadyRegistered") => OutcomeKind.AlreadyRegistered,
        _ => OutcomeKind.Unexpected,
    };

    private sealed record Problem(string? Type);

    private sealed record Balance(int Points);

    private sealed record Total(long Points);
}

/// <summary>Represents a stored user.</summary>
internal sealed record UserRow(Guid Id, string UserName);
