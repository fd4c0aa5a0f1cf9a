using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using RedisLocking.Policies;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Fills the templates of an endpoint with the values of a request.</summary>
internal sealed class NameReader
{
    private readonly (LockTemplate Template, RequestValue[] Values)[] _templates;
    private readonly WhenValueIsMissing _whenMissing;

    /// <exception cref="FormatException">A template is wrong, or has a placeholder that the endpoint's requests cannot fill.</exception>
    public NameReader(IEnumerable<string> templates, EndpointBindings bindings, WhenValueIsMissing whenMissing)
    {
        _templates = [.. templates.Select(LockTemplate.Parse).Select(template => (template, template.Placeholders.Select(one => RequestValue.Of(template, one, bindings)).ToArray()))];
        _whenMissing = whenMissing;
        ReadsForm = Values.Any(static value => value.Placeholder.Source is "form");
        ReadsJson = Values.Any(static value => value.Placeholder.Source is "body");
    }

    public IEnumerable<RequestValue> Values => _templates.SelectMany(static template => template.Values);

    public bool ReadsForm { get; }

    public bool ReadsJson { get; }

    /// <summary>Reads the body if it contains a part of a name. The endpoint can read the body again.</summary>
    /// <exception cref="UnusableRequestException">The body is invalid.</exception>
    /// <exception cref="LockTemplateValueException">A value is missing or invalid.</exception>
    public ValueTask<RequestNames> ReadAsync(HttpContext context, int maxBodyBytes) =>
        (ReadsForm || ReadsJson) && (_whenMissing is WhenValueIsMissing.Reject || MayHaveBody(context))
            ? ReadWithBodyAsync(context, maxBodyBytes)
            : new ValueTask<RequestNames>(Read(context, body: null));

    private static bool MayHaveBody(HttpContext context) =>
        FormBody.IsForm(context.Request) || (context.Request.ContentLength != 0 && context.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody is not false);

    private async ValueTask<RequestNames> ReadWithBodyAsync(HttpContext context, int maxBodyBytes)
    {
        if (ReadsForm)
            await FormBody.ReadAsync(context).ConfigureAwait(false);
        return Read(context, ReadsJson ? await JsonBody.ReadAsync(context.Request, maxBodyBytes, context.RequestAborted).ConfigureAwait(false) : ReadOnlyMemory<byte>.Empty);
    }

    private RequestNames Read(HttpContext context, ReadOnlyMemory<byte>? body)
    {
        var names = new RequestNames(_whenMissing);
        foreach (var (template, readers) in _templates)
        {
            var values = new PlaceholderValue[readers.Length];
            for (var index = 0; index < values.Length; index++)
            {
                if (body is not null || readers[index].Placeholder.Source is not ("form" or "body"))
                    values[index] = readers[index].Read(context, body.GetValueOrDefault());
            }

            names.Add(template, values);
        }

        return names;
    }
}
