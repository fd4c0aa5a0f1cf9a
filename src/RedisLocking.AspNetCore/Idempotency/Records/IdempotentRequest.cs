using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using RedisLocking.AspNetCore.Values;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Represents a request with an idempotency key, and its two records. <see cref="RequestRecords"/> explains why there are two.</summary>
/// <param name="Caller">The caller to which the key belongs.</param>
/// <param name="Identity">The identity of the endpoint.</param>
/// <param name="Shared">The record for the caller, HTTP method, route, and key. Its name is also the name of the request's lock.</param>
/// <param name="Scoped">The record that is additionally scoped to the application and the endpoint.</param>
internal sealed record IdempotentRequest(string Caller, EndpointIdentity Identity, RecordAddress Shared, RecordAddress Scoped)
{
    /// <summary>Gets the origin that is stored with the response to this request.</summary>
    public ResponseOrigin Origin { get; } = Identity.CreateOrigin(Convert.ToBase64String(Scoped.Content));

    /// <summary>Gets a value indicating whether only the browser that sent the request can receive its stored response.</summary>
    public bool IsScopedToBrowser { get; private init; }

    /// <summary>Buffers the body of the request, and computes the names and digests of its records.</summary>
    /// <exception cref="InvalidRequestException">The body is larger than the policy allows.</exception>
    /// <exception cref="InvalidOperationException">Other middleware has already read the form and consumed the body.</exception>
    public static async ValueTask<IdempotentRequest> ReadAsync(
        HttpContext context, IdempotentEndpoint endpoint, string caller, string clientKey, AntiforgeryOptions antiforgery)
    {
        var request = context.Request;
        if (FormBody.IsForm(request) && !request.Body.CanSeek && IsFormRead(context.Features))
        {
            throw new InvalidOperationException(
                $"The endpoint '{endpoint.Tags.Route}' is [Idempotent], but its form was read too early, so duplicate requests cannot be detected. "
                + "Call app.UseIdempotency() before app.UseAntiforgery() and other middleware that reads forms.");
        }

        var body = BufferedBody.Create(request, endpoint.Policy.MaxRequestBytes);

        // The length prefixes make the boundaries between the parts unambiguous.
        var route = endpoint.Tags.Route;
        var identity = endpoint.Identity.Value;
        var parts = $"{caller.Length}:{caller}{request.Method} {route.Length}:{route}{clientKey}";
        var browser = endpoint.Key is { IsInForm: true } && antiforgery.Cookie.Name is { } cookie ? request.Cookies[cookie] : null;
        if (endpoint.Key is { IsInForm: true })
        {
            // A user who goes back and corrects a form resubmits the same hidden field, so the content is part of the key.
            var form = await ContentDigest.ComputeAsync(request, new RecordKey($"form {parts}"), body, antiforgery.FormFieldName).ConfigureAwait(false);
            parts = $"form {Convert.ToBase64String(form)} {browser?.Length}:{browser}{parts}";
        }

        var shared = new RecordKey($"endpoint {parts}");
        var scopedKey = new RecordKey($"own {identity.RecordScope.Length}:{identity.RecordScope}{parts}");

        // Both digests use the shared key, so that the digest in an origin remains valid if the endpoint is renamed.
        var bytes = await ByteDigest.ComputeAsync(request, shared, body).ConfigureAwait(false);
        var content = await ContentDigest.ComputeAsync(request, shared, body, antiforgery.FormFieldName).ConfigureAwait(false);
        body.Rewind();
        return new IdempotentRequest(caller, identity, new RecordAddress(shared, bytes), new RecordAddress(scopedKey, content))
        {
            IsScopedToBrowser = !string.IsNullOrEmpty(browser),
        };
    }

    // Check the antiforgery feature first, because accessing the form throws if the antiforgery token is invalid.
    private static bool IsFormRead(IFeatureCollection features) =>
        features.Get<IAntiforgeryValidationFeature>() is not null || features.Get<IFormFeature>()?.Form is not null;
}
