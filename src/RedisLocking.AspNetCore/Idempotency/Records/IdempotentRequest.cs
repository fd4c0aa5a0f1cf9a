using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using RedisLocking.AspNetCore.Values;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>A request with its key, and the two records that belong to it. <see cref="RequestRecords"/> says why there are two.</summary>
/// <param name="Caller">The caller to which the key belongs.</param>
/// <param name="Identity">The endpoint.</param>
/// <param name="Shared">The record of the caller, method, route and key. Its name is also the name of the request's lock.</param>
/// <param name="Own">The record that also belongs to the application and the endpoint.</param>
internal sealed record IdempotentRequest(string Caller, EndpointIdentity Identity, RecordAddress Shared, RecordAddress Own)
{
    /// <summary>The origin of an answer to this request.</summary>
    public AnswerOrigin Origin { get; } = Identity.OriginOf(Convert.ToBase64String(Own.Content));

    /// <summary>Whether only the browser that has sent the request can get its answer.</summary>
    public bool IsOfOneBrowser { get; private init; }

    /// <exception cref="UnusableRequestException">The body is larger than the policy allows.</exception>
    /// <exception cref="InvalidOperationException">Other middleware has read the form, and its body is gone.</exception>
    public static async ValueTask<IdempotentRequest> ReadAsync(
        HttpContext context, IdempotentEndpoint endpoint, string caller, string clientKey, AntiforgeryOptions antiforgery)
    {
        var request = context.Request;
        if (FormBody.IsForm(request) && !request.Body.CanSeek && IsFormRead(context.Features))
        {
            throw new InvalidOperationException(
                $"The endpoint '{endpoint.Tags.Route}' is [Idempotent], but its form was read too early, and cannot be compared with that of a repeated request. "
                + "Call app.UseIdempotency() before app.UseAntiforgery() and other middleware that reads forms.");
        }

        var body = BufferedBody.Create(request, endpoint.Policy.MaxRequestBytes);

        // The lengths in front keep the parts apart.
        var (route, identity) = (endpoint.Tags.Route, endpoint.Identity.Value);
        var parts = $"{caller.Length}:{caller}{request.Method} {route.Length}:{route}{clientKey}";
        var browser = endpoint.Key is { IsInForm: true } && antiforgery.Cookie.Name is { } cookie ? request.Cookies[cookie] : null;
        if (endpoint.Key is { IsInForm: true })
        {
            // A person who goes back and corrects a form sends the same hidden field with it.
            var form = await ContentDigest.ComputeAsync(request, new RecordKey($"form {parts}"), body, antiforgery.FormFieldName).ConfigureAwait(false);
            parts = $"form {Convert.ToBase64String(form)} {browser?.Length}:{browser}{parts}";
        }

        var (shared, own) = (new RecordKey($"endpoint {parts}"), new RecordKey($"own {identity.Place.Length}:{identity.Place}{parts}"));

        // Both digests use the shared key, so that the one in an origin stays valid when the endpoint gets another name.
        var bytes = await ByteDigest.ComputeAsync(request, shared, body).ConfigureAwait(false);
        var content = await ContentDigest.ComputeAsync(request, shared, body, antiforgery.FormFieldName).ConfigureAwait(false);
        body.Rewind();
        return new IdempotentRequest(caller, identity, new RecordAddress(shared, bytes), new RecordAddress(own, content))
        {
            IsOfOneBrowser = !string.IsNullOrEmpty(browser),
        };
    }

    // After a wrong antiforgery token, the form itself must not be asked for.
    private static bool IsFormRead(IFeatureCollection features) =>
        features.Get<IAntiforgeryValidationFeature>() is not null || features.Get<IFormFeature>()?.Form is not null;
}
