using System.Collections;
using System.Diagnostics;

namespace RedisLocking.Server.Diagnostics;

/// <summary>Removes lease handles from log scopes. ASP.NET Core adds the request path to the scope, and a handle gives access to its lease.</summary>
internal sealed class RedactingScopeProvider : IExternalScopeProvider
{
    private readonly LoggerExternalScopeProvider _scopes = new();

    public void ForEachScope<TState>(Action<object?, TState> callback, TState state)
    {
        // Add the trace context, as the default scope provider does.
        if (Activity.Current is { } activity)
            callback(new Scope([new("SpanId", activity.SpanId), new("TraceId", activity.TraceId), new("ParentId", activity.ParentSpanId)]), state);
        _scopes.ForEachScope(callback, state);
    }

    public IDisposable Push(object? state)
    {
        if (state is IReadOnlyList<KeyValuePair<string, object?>> values && values.Any(ContainsHandle))
            return _scopes.Push(new Scope([.. values.Select(Redact)]));
        return _scopes.Push(state);
    }

    private static bool ContainsHandle(KeyValuePair<string, object?> pair) => PathRedactor.TryRedact(pair.Value as string) is not null;

    private static KeyValuePair<string, object?> Redact(KeyValuePair<string, object?> pair) =>
        new(pair.Key, PathRedactor.TryRedact(pair.Value as string) ?? pair.Value);

    private sealed class Scope(KeyValuePair<string, object?>[] values) : IReadOnlyList<KeyValuePair<string, object?>>
    {
        public int Count => values.Length;

        public KeyValuePair<string, object?> this[int index] => values[index];

        public IEnumerator<KeyValuePair<string, object?>> GetEnumerator() => values.AsEnumerable().GetEnumerator();

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

        public override string ToString() => string.Join(", ", values.Select(value => $"{value.Key}:{value.Value}"));
    }
}
