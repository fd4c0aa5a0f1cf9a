using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Mvc.Filters;
using RedisLocking.AspNetCore.Values;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>
/// Decorates the form feature of an upload that this library has buffered, so that the form is parsed from a <see cref="ForwardOnlyBody"/>, whether
/// middleware, model binding, or the handler reads it first.
/// </summary>
internal sealed class BufferedUploadFeature(HttpRequest request, IFormFeature? inner) : IFormFeature
{
    /// <summary>The MVC filter that decorates the form feature again after <c>[RequestFormLimits]</c> has replaced it.</summary>
    public static readonly IFilterMetadata Filter = new ReattachFilter();

    private IFormFeature? _inner = inner;

    public bool HasFormContentType => Inner.HasFormContentType;

    public IFormCollection? Form
    {
        get => _inner?.Form;
        set => Inner.Form = value;
    }

    // Created on first use, because the default feature gets its limits from the endpoint, which isn't selected yet when the body is buffered.
    private IFormFeature Inner => _inner ??= CreateDefaultFeature();

    /// <summary>Decorates the form feature of an upload, unless its body is already buffered. Call this before enabling buffering.</summary>
    public static void AttachIfUnbuffered(HttpRequest request)
    {
        if (!request.Body.CanSeek && FormBody.IsMultipart(request))
            Attach(request.HttpContext);
    }

    public IFormCollection ReadForm()
    {
        using var forwardOnly = HideBufferIfUnparsed();
        return Inner.ReadForm();
    }

    public async Task<IFormCollection> ReadFormAsync(CancellationToken cancellationToken)
    {
        using var forwardOnly = HideBufferIfUnparsed();
        return await Inner.ReadFormAsync(cancellationToken).ConfigureAwait(false);
    }

    private static void Attach(HttpContext context)
    {
        var current = context.Features.Get<IFormFeature>();
        if (current is BufferedUploadFeature)
            return;

        var decorator = new BufferedUploadFeature(context.Request, current);
        context.Features.Set<IFormFeature>(decorator);
        context.Features.Set(decorator); // Marks the request for the filter.
    }

    private ForwardOnlyBody? HideBufferIfUnparsed() => Form is null && request.Body.CanSeek ? new ForwardOnlyBody(request) : null;

    private IFormFeature CreateDefaultFeature()
    {
        var features = request.HttpContext.Features;
        var current = features.Get<IFormFeature>();
        features.Set<IFormFeature>(null);
        try
        {
            _ = request.HasFormContentType; // A request without a form feature creates one.
            return features.GetRequiredFeature<IFormFeature>();
        }
        finally
        {
            features.Set(current);
        }
    }

    private sealed class ReattachFilter : IAuthorizationFilter, IOrderedFilter
    {
        // After [RequestFormLimits] (900), and before the antiforgery filters (1000), which read the form.
        public int Order => 999;

        public void OnAuthorization(AuthorizationFilterContext context)
        {
            if (context.HttpContext.Features.Get<BufferedUploadFeature>() is not null)
                Attach(context.HttpContext);
        }
    }
}
