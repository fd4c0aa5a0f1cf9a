using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using RedisLocking.Core.Attributes.Policies;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Fills the templates of an endpoint with the values of a request.</summary>
internal sealed class NameReader
{
    private readonly (LockTemplate Template, RequestValue[] Values)[] _templates;
    private readonly WhenValueIsMissing _whenMissing;
    private readonly bool _mayComeFromForm;

    /// <exception cref="FormatException">A template is wrong, or has a placeholder that the endpoint's requests cannot fill.</exception>
    public NameReader(IEnumerable<string> templates, EndpointBindings bindings, WhenValueIsMissing whenMissing)
    {
        _templates =
        [
            .. from template in templates.Select(LockTemplate.Parse)
               select (template, template.Placeholders.Select(placeholder => RequestValue.Of(template, placeholder, bindings)).ToArray()),
        ];
        _whenMissing = whenMissing;
        _mayComeFromForm = Values.Any(static value => value.MayComeFromForm);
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
        (ReadsForm || ReadsJson) && (_whenMissing is WhenValueIsMissing.Reject || MayHaveBody(context)) ? ReadWithBodyAsync(context, maxBodyBytes)
        : _mayComeFromForm && FormBody.IsForm(context.Request) ? ReadBesideFormAsync(context)
        : new ValueTask<RequestNames>(Read(context, body: default));

    private static bool MayHaveBody(HttpContext context) =>
        FormBody.IsForm(context.Request)
        || (context.Request.ContentLength != 0 && context.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody is not false);

    private async ValueTask<RequestNames> ReadWithBodyAsync(HttpContext context, int maxBodyBytes)
    {
        var body = default(RequestBody);
        if (ReadsForm)
            body = body with { Form = await FormBody.ReadAsync(context).ConfigureAwait(false) };
        if (ReadsJson)
            body = body with { Json = await JsonBody.ReadAsync(context.Request, maxBodyBytes, context.RequestAborted).ConfigureAwait(false) };
        return Read(context, body);
    }

    private async ValueTask<RequestNames> ReadBesideFormAsync(HttpContext context) =>
        Read(context, new RequestBody(await FormBody.ReadIfHarmlessAsync(context).ConfigureAwait(false), Json: null));

    private RequestNames Read(HttpContext context, RequestBody body)
    {
        var names = new RequestNames(_whenMissing);
        foreach (var (template, readers) in _templates)
        {
            var values = new PlaceholderValue[readers.Length];
            for (var index = 0; index < values.Length; index++)
                values[index] = readers[index].Read(context, body);
            names.Add(template, values);
        }

        return names;
    }
}
