using System.Reflection;

namespace RedisLocking.Server.Names;

/// <summary>Binds the lock name in the request path.</summary>
internal sealed record RequestedLock(LockName Name)
{
    public static ValueTask<RequestedLock> BindAsync(HttpContext context, ParameterInfo parameter)
    {
        _ = parameter; // Unused, but part of the signature that minimal APIs bind with.
        var name = PathName.Read(context, "lock name", text => new LockName(text));
        return ValueTask.FromResult(new RequestedLock(name));
    }
}
