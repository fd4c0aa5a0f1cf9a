using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>
/// Represents the status and headers of a captured response. As on a web server, the response starts with the first write, although nothing is sent
/// yet. Headers that <c>OnStarting</c> callbacks set are therefore stored, and an error handler can detect a partially written response.
/// </summary>
/// <param name="inner">The feature of the web server or of an outer capture.</param>
/// <param name="freezesOnStart">
/// Whether setting the status or adding a callback throws as soon as the response has started. If false, that happens only after
/// <see cref="FreezeIfStarted"/>.
/// </param>
internal sealed class CapturedResponseFeature(IHttpResponseFeature inner, bool freezesOnStart) : IHttpResponseFeature
{
    private readonly List<(Func<object, Task> Callback, object State)> _starting = [];
    private bool _hasStarted;
    private bool _isFrozen;

    public int StatusCode
    {
        get
        {
            WasStatusRead = true;
            return inner.StatusCode;
        }
        set
        {
            ThrowIfFrozen(nameof(StatusCode));
            inner.StatusCode = value;
        }
    }

    /// <summary>Gets or sets a value indicating whether <see cref="StatusCode"/> was read. See <see cref="SkippedHandlerDetector"/>.</summary>
    public bool WasStatusRead { get; set; }

    public string? ReasonPhrase
    {
        get => inner.ReasonPhrase;
        set => inner.ReasonPhrase = value;
    }

    public IHeaderDictionary Headers
    {
        get => inner.Headers;
        set => inner.Headers = value;
    }

#pragma warning disable CS0618 // The member is obsolete, but the interface requires it.
    public Stream Body
    {
        get => inner.Body;
        set => inner.Body = value;
    }
#pragma warning restore CS0618

    public bool HasStarted => _hasStarted || inner.HasStarted;

    public void OnStarting(Func<object, Task> callback, object state)
    {
        ThrowIfFrozen(nameof(OnStarting));
        _starting.Add((callback, state));
    }

    public void OnCompleted(Func<object, Task> callback, object state) => inner.OnCompleted(callback, state);

    /// <summary>Runs the callbacks in reverse order, as a web server does. A later call runs any callbacks that were added in between.</summary>
    public async Task StartAsync()
    {
        while (_starting.Count > 0)
        {
            var (callback, state) = _starting[^1];
            _starting.RemoveAt(_starting.Count - 1);
            await callback(state).ConfigureAwait(false);
        }

        _hasStarted = true;
        _isFrozen |= freezesOnStart;
    }

    /// <summary>Makes later attempts to set the status or add a callback throw, if the response has started.</summary>
    public void FreezeIfStarted() => _isFrozen = _hasStarted;

    /// <summary>Transfers the callbacks that haven't run to the web server, so that they apply to the error response that is sent instead.</summary>
    public void TransferCallbacks()
    {
        if (!inner.HasStarted)
        {
            foreach (var (callback, state) in _starting)
                inner.OnStarting(callback, state);
        }

        _starting.Clear();
    }

    private void ThrowIfFrozen(string member)
    {
        if (_isFrozen)
            throw new InvalidOperationException($"{member} cannot be set because the response has already started.");
    }
}
