using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.Matrix.Tests.Handlers;

/// <summary>Records the values that the handlers of one application receive. An application handles one request at a time.</summary>
public sealed class Probe
{
    private readonly List<object?> _values = [];
    private readonly List<string> _heldLocks = [];
    private readonly List<string> _validatorLocks = [];
    private int _filterCalls;

    /// <summary>Records a handler call, and returns the response text.</summary>
    public static string Record(HttpContext http, object? value)
    {
        var probe = http.RequestServices.GetRequiredService<Probe>();
        probe._values.Add(value);
        probe._heldLocks.AddRange(GetHeldLocks(http.RequestServices));
        return $"ran with <{value}>";
    }

    internal static void RecordFilterCall(HttpContext http) => http.RequestServices.GetRequiredService<Probe>()._filterCalls++;

    /// <summary>Records a validator call, which also counts as a filter call.</summary>
    internal static void RecordValidation(IServiceProvider services)
    {
        var probe = services.GetRequiredService<Probe>();
        probe._filterCalls++;
        probe._validatorLocks.AddRange(GetHeldLocks(services));
    }

    internal int TakeFilterCalls() => Interlocked.Exchange(ref _filterCalls, 0);

    internal object?[] TakeValues() => Take(_values);

    internal string[] TakeHeldLocks() => Take(_heldLocks);

    internal string[] TakeValidatorLocks() => Take(_validatorLocks);

    private static IEnumerable<string> GetHeldLocks(IServiceProvider services) =>
        services.GetService<ILockLeaseAccessor>()?.Lease is { } lease ? lease.Parts.Append(lease).Select(part => part.Name.Value) : [];

    private static T[] Take<T>(List<T> recorded)
    {
        T[] items = [.. recorded];
        recorded.Clear();
        return items;
    }
}
