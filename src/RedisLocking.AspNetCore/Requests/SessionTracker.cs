using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace RedisLocking.AspNetCore.Requests;

/// <summary>
/// Detects whether a locked request uses session state, and saves that state under the lock. The session middleware saves it only after the release,
/// when the next holder might already have loaded the previous state.
/// </summary>
internal sealed class SessionTracker(ISessionFeature inner) : ISessionFeature
{
    private bool _isUsed;

    public ISession Session
    {
        get
        {
            _isUsed = true;
            return inner.Session;
        }

        set => inner.Session = value;
    }

    /// <summary>Starts to track the session of the request. Returns null if the session middleware hasn't run.</summary>
    public static SessionTracker? Attach(HttpContext context)
    {
        if (context.Features.Get<ISessionFeature>() is not { } feature)
            return null;

        var tracker = new SessionTracker(feature);
        context.Features.Set<ISessionFeature>(tracker);
        return tracker;
    }

    /// <summary>Saves the session if the request has used it. Committing an unused session would make the lock wait for the cache.</summary>
    public async Task SaveIfUsedAsync()
    {
        if (!_isUsed)
            return;

        try
        {
            // Like the session middleware, save the changes even if the client has disconnected.
            await inner.Session.CommitAsync(CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception)
        {
            // The lock must still be released. The session middleware commits again, and logs its failure without failing the request.
        }
    }
}
