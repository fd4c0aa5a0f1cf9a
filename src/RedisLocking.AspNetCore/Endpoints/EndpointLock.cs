using Microsoft.AspNetCore.Http;
using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.AspNetCore.Values;
using RedisLocking.Policies;
using RedisLocking.SetUp;

namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>The locks of an endpoint, and how to take them. Created once per endpoint.</summary>
internal sealed class EndpointLock(
    LockedAttribute locked, IReadOnlyList<NamePattern> patterns, LockedMethods methods, LockPolicy policy, IServiceProvider services, RequestTags tags)
{
    private readonly bool _readsForm = patterns.Any(pattern => pattern.Reads("form"));
    private readonly bool _readsBody = patterns.Any(pattern => pattern.Reads("body"));

    // Created by the first request, because the start must not wait for the application's own Redis client.
    private LockSet? _locks;

    public LockedAttribute Locked => locked;

    public LockPolicy Policy => policy;

    public RequestTags Tags => tags;

    /// <summary>Whether requests with this HTTP method take the lock.</summary>
    public bool IsTakenBy(string method) => methods.Include(method);

    public ValueTask<LockSetAttempt> TryAcquireAsync(LockName[] names, CancellationToken cancellationToken) =>
        (_locks ??= new LockSet(MissingProvider.Require(services), policy)).TryAcquireAsync(names, cancellationToken);

    /// <summary>The names of the locks that the request needs. Reads the body if it contains a part of a name. The endpoint can read the body again.</summary>
    /// <exception cref="UnusableRequestException">The body is invalid.</exception>
    /// <exception cref="LockTemplateValueException">A value is missing or invalid.</exception>
    public ValueTask<LockName[]> ReadNamesAsync(HttpContext context, int maxBodyBytes) =>
        _readsForm || _readsBody ? ReadBodyAndNamesAsync(context, maxBodyBytes) : new ValueTask<LockName[]>(ReadNames(context, default));

    private async ValueTask<LockName[]> ReadBodyAndNamesAsync(HttpContext context, int maxBodyBytes)
    {
        if (_readsForm)
            await FormBody.ReadAsync(context).ConfigureAwait(false);
        var body = _readsBody ? await JsonBody.ReadAsync(context.Request, maxBodyBytes, context.RequestAborted).ConfigureAwait(false) : default;
        return ReadNames(context, body);
    }

    private LockName[] ReadNames(HttpContext context, ReadOnlyMemory<byte> body)
    {
        var names = new LockName[patterns.Count];
        for (var index = 0; index < names.Length; index++)
            names[index] = patterns[index].Read(context, body);
        return names;
    }
}
