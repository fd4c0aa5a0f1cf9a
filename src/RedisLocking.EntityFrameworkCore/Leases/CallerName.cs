using System.Runtime.CompilerServices;

namespace RedisLocking.EntityFrameworkCore.Leases;

/// <summary>Creates the request name of a call that runs a delegate under a lock.</summary>
/// <remarks>Warnings are remembered for each request name, so it must identify the code instead of the lock, of which there can be any number.</remarks>
internal static class CallerName
{
    public static string Create(string method, Delegate work)
    {
        var type = work.Method.DeclaringType;
        while (type is { IsNested: true } && type.IsDefined(typeof(CompilerGeneratedAttribute), inherit: false))
            type = type.DeclaringType;
        return $"{method} in {type}";
    }
}
