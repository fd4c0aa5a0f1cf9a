using System.Security.Claims;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Options;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Identifies the caller of a request, so that idempotency keys are scoped to each caller.</summary>
internal sealed class CallerResolver(IOptions<IdempotencyOptions> options)
{
    public const string Anonymous = "";

    private readonly Func<HttpContext, string>? _customResolver = options.Value.Caller;

    /// <summary>Gets a value indicating whether the application identifies its callers, so that their <see cref="CallerTraits"/> aren't compared.</summary>
    public bool IsCustom => _customResolver is not null;

    /// <summary>Returns the string that identifies the caller. By default, all anonymous callers have the same one.</summary>
    /// <exception cref="InvalidOperationException">The user is authenticated, but has neither an ID nor a name.</exception>
    public string Resolve(HttpContext context)
    {
        if (_customResolver is not null)
        {
            return _customResolver(context)
                ?? throw new InvalidOperationException($"{nameof(IdempotencyOptions)}.{nameof(IdempotencyOptions.Caller)} returned null.");
        }

        var user = context.User;
        if (!user.Identities.Any(static identity => identity.IsAuthenticated))
            return Anonymous;

        // JWT handlers map 'sub' to the name identifier by default, so both claims are checked. The issuer is included, because the same ID from two
        // issuers identifies two different callers.
        var id = user.FindFirst("sub") ?? user.FindFirst(ClaimTypes.NameIdentifier);
        if (id is not null)
            return $"id {id.Issuer.Length}:{id.Issuer}{id.Value}";
        if (user.Identity?.Name is { Length: > 0 } name)
            return $"name {name}";

        throw new InvalidOperationException(
            "Cannot scope idempotency keys to the caller because the authenticated user has neither an ID nor a name. "
            + $"Set {nameof(IdempotencyOptions)}.{nameof(IdempotencyOptions.Caller)}.");
    }
}
