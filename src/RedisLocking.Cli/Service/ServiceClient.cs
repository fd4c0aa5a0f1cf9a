using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Text.Json;
using RedisLocking.Cli.Output;

namespace RedisLocking.Cli.Service;

/// <summary>Calls the lock service. Distinguishes mistakes of the caller, failures of the service, and unknown results.</summary>
internal sealed class ServiceClient : IDisposable
{
    private readonly HttpClient _http;
    private readonly TimeProvider _clock;
    private readonly NameGuard _names;

    public ServiceClient(Uri address, string? apiKey, TimeProvider clock)
    {
        _clock = clock;
        _names = new NameGuard(this);
        _http = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false })
        {
            BaseAddress = address.AbsoluteUri.EndsWith('/') ? address : new Uri(address.AbsoluteUri + "/"),
            Timeout = Timeout.InfiniteTimeSpan,
        };
        if (apiKey is not null)
            _http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", apiKey);
    }

    public Uri Address => _http.BaseAddress!;

    /// <summary>Sends a request and reads its answer, both within the timeout.</summary>
    /// <param name="name">The lock, for the message of an exception.</param>
    /// <param name="request">The request.</param>
    /// <param name="within">The timeout.</param>
    /// <param name="read">Reads the answer. A problem may be an ordinary result for the caller. For any other, it throws <see cref="Unexpected"/>.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="LockUnavailableException">There was no answer, or the service's own store did not answer.</exception>
    /// <exception cref="FailedException">The service refused the request.</exception>
    public Task<T> CallAsync<T>(
        LockName name, HttpRequestMessage request, TimeSpan within, Func<HttpResponseMessage, ProblemBody?, CancellationToken, Task<T>> read,
        CancellationToken cancellationToken) =>
        ServicePaths.HasName(request, name)
            ? _names.CallAsync(name, request, within, read, cancellationToken)
            : SendAsync(name, request, within, read, cancellationToken);

    /// <summary>Tries once to release a lease that the tool will not use. If that fails, the lease ends by its TTL.</summary>
    public async Task TryReleaseAsync(LockName name, string handle, TimeSpan within)
    {
        var release = new HttpRequestMessage(HttpMethod.Delete, ServicePaths.Lease(new LeaseHandle(handle)));
        Task releasing = SendAsync(name, release, within, (_, _, _) => Task.FromResult(true), CancellationToken.None);
        await releasing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Sends a request without the <see cref="NameGuard"/>.</summary>
    /// <inheritdoc cref="CallAsync"/>
    public async Task<T> SendAsync<T>(
        LockName name, HttpRequestMessage request, TimeSpan within, Func<HttpResponseMessage, ProblemBody?, CancellationToken, Task<T>> read,
        CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(within, _clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            using var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, either.Token).ConfigureAwait(false);
            var problem = response.IsSuccessStatusCode ? null : await ProblemAsync(response, either.Token).ConfigureAwait(false);
            return await read(response, problem, either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException late) when (deadline.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            throw Unavailable(name, $"did not answer within {Values.DurationText.Rounded(within)}", late);
        }
        catch (Exception error) when (error is HttpRequestException or IOException)
        {
            throw Unavailable(name, $"could not be reached ({error.Message})", error);
        }
        catch (JsonException error)
        {
            throw Unavailable(name, "sent an answer that is not a lock service's", error);
        }
    }

    /// <summary>Opens an answer whose body does not end. The caller disposes it.</summary>
    /// <inheritdoc cref="CallAsync"/>
    public async Task<HttpResponseMessage> OpenAsync(LockName name, HttpRequestMessage request, TimeSpan within, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(within, _clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, either.Token).ConfigureAwait(false);
            if (response.IsSuccessStatusCode)
                return response;
            using (response)
                throw Unexpected(name, response, await ProblemAsync(response, either.Token).ConfigureAwait(false));
        }
        catch (OperationCanceledException late) when (deadline.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            throw Unavailable(name, $"did not answer within {Values.DurationText.Rounded(within)}", late);
        }
        catch (Exception error) when (error is HttpRequestException or IOException)
        {
            throw Unavailable(name, $"could not be reached ({error.Message})", error);
        }
    }

    public LockUnavailableException Unavailable(LockName name, string what, Exception? why = null) =>
        new(name, $"Lock '{name}' is unavailable: the lock service at {Address} {what.TrimEnd('.')}.", why);

    /// <summary>The failure for a 404 from an address that has worked. It comes from a proxy without ready servers, or from an old replica.</summary>
    public LockUnavailableException NoRoute(LockName name) => Unavailable(name, "answered 404", new TryLaterException(retryAfter: null));

    /// <summary>The failure for an answer that is no result.</summary>
    public Exception Unexpected(LockName name, HttpResponseMessage response, ProblemBody? problem) => (response.StatusCode, problem) switch
    {
        (_, null) => Unavailable(name, "sent an answer that is not a lock service's"),
        (HttpStatusCode.Unauthorized, _) => new FailedException(
            ExitCodes.Refused, "unauthorized", $"the lock service at {Address} requires an API key, or does not know this one (--api-key, REDISLOCK_API_KEY): {problem.Text}"),
        (HttpStatusCode.Forbidden, _) => new FailedException(ExitCodes.Refused, "forbidden", $"the key may not do this at the lock service at {Address}: {problem.Text}"),
        (HttpStatusCode.UnprocessableEntity, { Code: "other-kind" }) => new LockUnavailableException(name, problem.Text) { IsOtherKind = true },
        (HttpStatusCode.BadRequest or HttpStatusCode.RequestEntityTooLarge or HttpStatusCode.UnprocessableEntity, _) =>
            FailedException.Usage($"the lock service at {Address} refuses the request: {problem.Text}"),
        (HttpStatusCode.NotFound, { Code: not "not-found" }) => Unavailable(name, "has no such address, so it may not be a lock service"),
        (HttpStatusCode.InsufficientStorage, _) => Unavailable(name, $"has a Redis that is full: {problem.Text}", new TryLaterException(response.Headers.RetryAfter?.Delta)),
        var (status, _) => Unavailable(name, $"answered {(int)status}: {problem.Text}", MayPass(status) ? new TryLaterException(response.Headers.RetryAfter?.Delta) : null),
    };

    public void Dispose() => _http.Dispose();

    private static async Task<ProblemBody> ProblemAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        var isProblem = response.Content.Headers.ContentType?.MediaType == "application/problem+json";
        return (isProblem ? await response.Content.ReadFromJsonAsync(ServiceJson.Default.ProblemBody, cancellationToken).ConfigureAwait(false) : null)
            ?? new ProblemBody(Type: null, response.ReasonPhrase, Detail: null);
    }

    // A proxy answers 502 or 504 while the servers behind it are replaced.
    public static bool MayPass(HttpStatusCode status) =>
        status is HttpStatusCode.ServiceUnavailable or HttpStatusCode.TooManyRequests or HttpStatusCode.BadGateway or HttpStatusCode.GatewayTimeout or HttpStatusCode.RequestTimeout;
}
