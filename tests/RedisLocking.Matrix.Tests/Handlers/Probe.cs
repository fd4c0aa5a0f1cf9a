using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.Matrix.Tests.Handlers;

/// <summary>Records the values that the handlers of one application receive. An application handles one request at a time.</summary>
public sealed class Probe
{
    private readonly List<object?> _values = [];
    private int _filterCalls;

    /// <summary>Records a handler call, and returns the response text.</summary>
    public static string Record(HttpContext http, object? value)
    {
        http.RequestServices.GetRequiredService<Probe>()._values.Add(value);
        return $"ran with <{value}>";
    }

    internal static void RecordFilterCall(HttpContext http) => http.RequestServices.GetRequiredService<Probe>()._filterCalls++;

    internal int TakeFilterCalls() => Interlocked.Exchange(ref _filterCalls, 0);

    internal object?[] TakeValues()
    {
        object?[] values = [.. _values];
        _values.Clear();
        return values;
    }
}
