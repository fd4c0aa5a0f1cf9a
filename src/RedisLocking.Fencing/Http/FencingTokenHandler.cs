using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using RedisLocking.Http;

namespace RedisLocking;

/// <summary>
/// Adds the fencing token of the current lease to every request, so that the receiver can reject a holder that has lost its lock. If the lease is already
/// known to be lost, the request isn't sent. Without a lease, the request is sent unchanged.
/// </summary>
/// <remarks>
/// Add this as the innermost handler, inside any retry handlers, so that each attempt checks the lease again. If multiple locks were acquired together, the
/// token of the first one is sent. Use <see cref="FencingRequestExtensions.SendUnder"/> to select another.
/// </remarks>
public sealed class FencingTokenHandler : DelegatingHandler
{
    private readonly ILockLeaseAccessor _leases;
    private readonly FencingResource _resource;

    /// <summary>Initializes a new instance of the <see cref="FencingTokenHandler"/> class.</summary>
    /// <param name="resource">How requests identify the lock. The default is <see cref="FencingResource.Hash"/>.</param>
    /// <param name="leases">The accessor for the current lease, or null to use the lease that <c>[Locked]</c> has acquired.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="resource"/> isn't a defined value.</exception>
    public FencingTokenHandler(FencingResource resource = FencingResource.Hash, ILockLeaseAccessor? leases = null)
    {
        if (!Enum.IsDefined(resource))
            throw new ArgumentOutOfRangeException(nameof(resource), resource, "The value must be Hash, Name or None.");
        _resource = resource;
        _leases = leases ?? new LockLeaseAccessor();
    }

    /// <inheritdoc/>
    /// <exception cref="LockLostException">The lease is lost. The request was not sent.</exception>
    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        try
        {
            CheckLeaseAndSetHeaders(request);
        }
        catch (LockLostException lost)
        {
            return Task.FromException<HttpResponseMessage>(lost);
        }

        return base.SendAsync(request, cancellationToken);
    }

    /// <inheritdoc cref="SendAsync"/>
    protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        CheckLeaseAndSetHeaders(request);
        return base.Send(request, cancellationToken);
    }

    private void CheckLeaseAndSetHeaders(HttpRequestMessage request)
    {
        ArgumentNullException.ThrowIfNull(request);
        var held = request.Options.TryGetValue(RequestLease.Key, out var lease) ? lease : _leases.Lease;
        if (held is null)
            return;

        held.ThrowIfLost();
        SetHeader(request, FencingHeaders.Token, held.FencingToken.ToString(format: null, CultureInfo.InvariantCulture));
        SetHeader(request, FencingHeaders.Resource, FormatResource(held.Name));
    }

    private string? FormatResource(LockName name) => _resource switch
    {
        FencingResource.Hash => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name.Value))),
        FencingResource.Name => Uri.EscapeDataString(name.Value),
        _ => null,
    };

    // A previous attempt, possibly under another lease, might have set the header.
    private static void SetHeader(HttpRequestMessage request, string header, string? value)
    {
        request.Headers.Remove(header);
        if (value is not null)
            request.Headers.Add(header, value);
    }
}
