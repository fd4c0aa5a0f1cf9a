using System.Reflection;
using RedisLocking.Optimistic;
using RedisLocking.Server.Names;

namespace RedisLocking.Server.Sequences;

/// <summary>Binds the sequence name in the request path.</summary>
internal sealed record RequestedSequence(string Name)
{
    public static ValueTask<RequestedSequence> BindAsync(HttpContext context, ParameterInfo parameter)
    {
        _ = parameter; // Unused, but part of the signature that minimal APIs bind with.
        var store = context.RequestServices.GetRequiredService<IVersionedStore>();

        // Creating a sequence object validates the name.
        var name = PathName.Read(context, "sequence name", text => store.Sequence(text).Name);
        return ValueTask.FromResult(new RequestedSequence(name));
    }
}
