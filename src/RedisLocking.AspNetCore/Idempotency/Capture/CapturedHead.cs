using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>
/// The head of a captured response. It starts with the first write, like that of a server, although nothing is sent yet. The headers
/// that callbacks set at the start are therefore part of the stored answer, and an error handler can see that half an answer exists.
/// </summary>
/// <param name="inner">The head of the server, or of a capture further out.</param>
/// <param name="isFixedByStart">Whether it refuses a status and callbacks once it has started. Otherwise it waits for <see cref="FixIfStarted"/>.</param>
internal sealed class CapturedHead(IHttpResponseFeature inner, bool isFixedByStart) : IHttpResponseFeature
{
    private readonly List<(Func<object, Task> Callback, object State)> _starting = [];
    private bool _hasStarted;
    private bool _isFixed;

    public int StatusCode
    {
        get => inner.StatusCode;
        set
        {
            ThrowIfFixed(nameof(StatusCode));
            inner.StatusCode = value;
        }
    }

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

#pragma warning disable CS0618 // The interface still has it.
    public Stream Body
    {
        get => inner.Body;
        set => inner.Body = value;
    }
#pragma warning restore CS0618

    public bool HasStarted => _hasStarted || inner.HasStarted;

    public void OnStarting(Func<object, Task> callback, object state)
    {
        ThrowIfFixed(nameof(OnStarting));
        _starting.Add((callback, state));
    }

    public void OnCompleted(Func<object, Task> callback, object state) => inner.OnCompleted(callback, state);

    /// <summary>Runs the callbacks, the last one first, as a server does. A later call runs those that were added since.</summary>
    public async Task StartAsync()
    {
        while (_starting.Count > 0)
        {
            var (callback, state) = _starting[^1];
            _starting.RemoveAt(_starting.Count - 1);
            await callback(state).ConfigureAwait(false);
        }

        _hasStarted = true;
        _isFixed |= isFixedByStart;
    }

    /// <summary>Refuses a status and callbacks from now on, if a part of the body exists.</summary>
    public void FixIfStarted() => _isFixed = _hasStarted;

    /// <summary>Leaves the callbacks that have not run to the server, for the error that is answered instead.</summary>
    public void PassOnCallbacks()
    {
        if (!inner.HasStarted)
            _starting.ForEach(starting => inner.OnStarting(starting.Callback, starting.State));
        _starting.Clear();
    }

    private void ThrowIfFixed(string member)
    {
        if (_isFixed)
            throw new InvalidOperationException($"{member} cannot be set because the response has already started.");
    }
}
