using System.Reflection;
using RedisLocking.Optimistic;
using RedisLocking.Server.Names;

namespace RedisLocking.Server.Values;

/// <summary>Binds the key in the request path.</summary>
internal sealed record RequestedKey(string Key)
{
    public static ValueTask<RequestedKey> BindAsync(HttpContext context, ParameterInfo parameter)
    {
        _ = parameter; // Unused, but part of the signature that minimal APIs bind with.

        // Creating an operation validates the key.
        var key = PathName.Read(context, "key", text => Operation.Get(text).Key);
        return ValueTask.FromResult(new RequestedKey(key));
    }
}
