using System.Runtime.ExceptionServices;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using RedisLocking.Core.Attributes.Policies;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Fills the templates of an endpoint with the values of a request: first as they were sent, and then as they were bound.</summary>
internal sealed class NameReader
{
    private readonly (LockTemplate Template, RequestValue[] Values)[] _templates;
    private readonly bool _mayComeFromForm;
    private readonly bool _isBodyChecked;

    /// <exception cref="FormatException">A template is wrong, or has a placeholder that the endpoint's requests cannot fill.</exception>
    public NameReader(IEnumerable<string> templates, EndpointBindings bindings, ValueRules rules)
    {
        _templates =
        [
            .. from template in templates.Select(LockTemplate.Parse)
               select (template, template.Placeholders.Select(placeholder => RequestValue.Of(template, placeholder, bindings)).ToArray()),
        ];
        Rules = rules;
        _mayComeFromForm = Values.Any(static value => value.MayComeFromForm);
        _isBodyChecked = Values.All(static value => value.IsChecked || value.Placeholder.Source is not ("form" or "body"));
        ReadsForm = Values.Any(static value => value.Placeholder.Source is "form");
        ReadsJson = Values.Any(static value => value.Placeholder.Source is "body");
        IsChecked = Values.Any(static value => value.IsChecked);
    }

    public IEnumerable<RequestValue> Values => _templates.SelectMany(static template => template.Values);

    public ValueRules Rules { get; }

    public bool ReadsForm { get; }

    public bool ReadsJson { get; }

    /// <summary>Whether <see cref="Correct"/> can see any of the values.</summary>
    public bool IsChecked { get; }

    /// <summary>Reads the body if it contains a part of a name. The endpoint can read the body again.</summary>
    /// <exception cref="UnusableRequestException">The body is invalid.</exception>
    /// <exception cref="LockTemplateValueException">A value is invalid.</exception>
    public ValueTask<RequestValues> ReadAsync(HttpContext context, int maxBodyBytes) =>
        (ReadsForm || ReadsJson) && (Rules.WhenMissing is WhenValueIsMissing.Reject || MayHaveBody(context)) ? ReadWithBodyAsync(context, maxBodyBytes)
        : _mayComeFromForm && FormBody.IsForm(context.Request) ? ReadBesideFormAsync(context)
        : new ValueTask<RequestValues>(Read(context, body: default));

    /// <summary>Replaces the values that the handler gets differently. Returns whether there were any.</summary>
    public bool Correct(RequestValues values, BoundArguments arguments)
    {
        var differs = false;
        for (var template = 0; template < _templates.Length; template++)
        {
            var (readers, read) = (_templates[template].Values, values.OfTemplates[template]);
            for (var index = 0; index < read.Length; index++)
            {
                var isSent = !string.IsNullOrWhiteSpace(read[index].Text);
                if (readers[index].ReadBound(arguments, isSent) is { } text && text != read[index].Text)
                    (read[index], differs) = (new PlaceholderValue(text, isSent ? read[index].Text : text, IsOtherValue: true), true);
            }
        }

        return differs;
    }

    /// <exception cref="UnusableRequestException">A value is missing because the body is invalid.</exception>
    /// <exception cref="LockTemplateValueException">A value is missing or invalid.</exception>
    public RequestNames Name(RequestValues values)
    {
        if (values.Unreadable is { } failure && Missing(values).Any())
            ExceptionDispatchInfo.Throw(failure);

        var names = new RequestNames(Rules);
        for (var index = 0; index < _templates.Length; index++)
            names.Add(_templates[index].Template, values.OfTemplates[index]);
        return names;
    }

    /// <summary>Same as <see cref="Name"/>, but returns null if the binder may still make usable values of those that are not.</summary>
    /// <inheritdoc cref="Name" path="/exception"/>
    public RequestNames? Guess(RequestValues values)
    {
        try
        {
            // Some endpoints never have their values before binding, and must not pay for an exception.
            return NeedsBinder(values) ? null : Name(values);
        }
        catch (LockTemplateValueException unusable) when (Values.Any(value => value.IsChecked && value.Placeholder == unusable.Placeholder))
        {
            return null;
        }
    }

    private static bool MayHaveBody(HttpContext context) =>
        FormBody.IsForm(context.Request)
        || (context.Request.ContentLength != 0 && context.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody is not false);

    private bool NeedsBinder(RequestValues values) =>
        (Rules.WhenMissing is WhenValueIsMissing.Reject || values.Unreadable is not null)
        && Array.Exists(values.OfTemplates, static read => Array.Exists(read, static value => string.IsNullOrWhiteSpace(value.Text)))
        && Missing(values).All(static value => value.IsChecked);

    private IEnumerable<RequestValue> Missing(RequestValues values) =>
        from pair in Values.Zip(values.OfTemplates.SelectMany(static read => read))
        where string.IsNullOrWhiteSpace(pair.Second.Text)
        select pair.First;

    private async ValueTask<RequestValues> ReadWithBodyAsync(HttpContext context, int maxBodyBytes)
    {
        // A body of unknown length may pass the limit while it is read. The binder then needs the part that was read.
        if (Rules.RefusesNothing && ReadsJson && context.Request.ContentLength is null)
            context.Request.EnableBuffering(bufferThreshold: maxBodyBytes + 1);

        var body = default(RequestBody);
        try
        {
            if (ReadsForm)
                body = body with { Form = await FormBody.ReadAsync(context).ConfigureAwait(false) };
            if (ReadsJson)
                body = body with { Json = await JsonBody.ReadAsync(context.Request, maxBodyBytes, context.RequestAborted).ConfigureAwait(false) };
        }
        catch (UnusableRequestException other) when (_isBodyChecked && (Rules.RefusesNothing || other.StatusCode is StatusCodes.Status415UnsupportedMediaType))
        {
            return Read(context, body, unreadable: other);
        }
        catch (BadHttpRequestException) when (_isBodyChecked && Rules.RefusesNothing)
        {
            // The binder gets the same exception.
        }

        return Read(context, body);
    }

    private async ValueTask<RequestValues> ReadBesideFormAsync(HttpContext context) =>
        Read(context, new RequestBody(await FormBody.ReadIfHarmlessAsync(context).ConfigureAwait(false), Json: null));

    private RequestValues Read(HttpContext context, RequestBody body, Exception? unreadable = null)
    {
        var all = new PlaceholderValue[_templates.Length][];
        for (var template = 0; template < all.Length; template++)
        {
            var readers = _templates[template].Values;
            all[template] = new PlaceholderValue[readers.Length];
            for (var index = 0; index < readers.Length; index++)
            {
                try
                {
                    all[template][index] = readers[index].Read(context, body);
                }
                catch (Exception failure) when (failure is UnusableRequestException or LockTemplateValueException && readers[index].IsChecked)
                {
                    unreadable ??= failure;
                }
            }
        }

        // If the binder finds no value either, the value is missing, and the application answers that.
        return new RequestValues(all, Rules.RefusesNothing ? null : unreadable);
    }
}

/// <summary>The values of one request.</summary>
/// <param name="OfTemplates">For each template, those of its placeholders.</param>
/// <param name="Unreadable">Why a value could not be read. The binder may understand more than we do.</param>
internal readonly record struct RequestValues(PlaceholderValue[][] OfTemplates, Exception? Unreadable);
