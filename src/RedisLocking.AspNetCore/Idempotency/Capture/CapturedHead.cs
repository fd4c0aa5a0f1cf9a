using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>
/// The head of a captured response. It starts with the first write, like that of a server, although nothing is sent yet. The headers
/// that callbacks set at the start are therefore part of the stored answer, and an error handler does not write into half an answer.
/// </summary>
internal sealed class CapturedHead(IHttpResponseFeature inner) : IHttpResponseFeature
{
    private readonly List<(Func<object, Task> Callback, object State)> _starting = [];
    private bool _hasStarted;

    public int StatusCode
    {
        get => inner.StatusCode;
        set
        {
            ThrowIfStarted(nameof(StatusCode));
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
        ThrowIfStarted(nameof(OnStarting));
        _starting.Add((callback, state));
    }

    public void OnCompleted(Func<object, Task> callback, object state) => inner.OnCompleted(callback, state);

    /// <summary>Runs the callbacks, the last one first, as a server does.</summary>
    public async Task StartAsync()
    {
        while (_starting.Count > 0)
        {
            var (callback, state) = _starting[^1];
            _starting.RemoveAt(_starting.Count - 1);
            await callback(state).ConfigureAwait(false);
        }

        _hasStarted = true;
    }

    /// <summary>Leaves the callbacks that have not run to the server, for the error that is answered instead.</summary>
    public void PassOnCallbacks()
    {
        if (!inner.HasStarted)
            _starting.ForEach(starting => inner.OnStarting(starting.Callback, starting.State));
        _starting.Clear();
    }

    private void ThrowIfStarted(string member)
    {
        if (_hasStarted)
            throw new InvalidOperationException($"{member} cannot be set because the response has already started.");
    }
}
