using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Mvc.Filters;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Endpoints;
using IRequestFormLimitsPolicy = Microsoft.AspNetCore.Mvc.IRequestFormLimitsPolicy;
using IRequestSizePolicy = Microsoft.AspNetCore.Mvc.IRequestSizePolicy;

namespace RedisLocking.AspNetCore.Frameworks;

/// <summary>Prevents MVC's warning that <c>[RequestSizeLimit]</c> or <c>[RequestFormLimits]</c> can't be applied after the body was read.</summary>
/// <remarks>
/// Routing has already applied the limit from the endpoint's metadata. MVC's filter does nothing if a later filter implements the same policy
/// interface. If the body was already read, this factory therefore returns an empty filter with that interface. Otherwise, it returns itself, which
/// has no effect.
/// </remarks>
internal sealed class AppliedRequestLimitFilter(IFilterMetadata policy, Func<HttpContext, bool> wasBodyRead) : IFilterFactory, IOrderedFilter
{
    private static readonly AppliedRequestLimitFilter Size =
        new(new SizePolicy(), static context => context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: true });

    private static readonly AppliedRequestLimitFilter Form =
        new(new FormPolicy(), static context => context.Features.Get<IFormFeature>()?.Form is not null);

    public bool IsReusable => false;

    public int Order => int.MaxValue;

    public static void AddTo(Endpoint endpoint)
    {
        if (endpoint.Metadata.GetMetadata<IRequestSizeLimitMetadata>() is not null)
            endpoint.AddFilter(Size);
        if (endpoint.Metadata.GetMetadata<IFormOptionsMetadata>() is not null)
            endpoint.AddFilter(Form);
    }

    public IFilterMetadata CreateInstance(IServiceProvider serviceProvider)
    {
        // With UseMvc, the request has no endpoint, and only MVC's filter applies the limit.
        var context = serviceProvider.GetService<IHttpContextAccessor>()?.HttpContext;
        var isApplied = context?.GetEndpoint() is not null && wasBodyRead(context);
        return isApplied ? policy : this;
    }

    private sealed class SizePolicy : IRequestSizePolicy;

    private sealed class FormPolicy : IRequestFormLimitsPolicy;
}
