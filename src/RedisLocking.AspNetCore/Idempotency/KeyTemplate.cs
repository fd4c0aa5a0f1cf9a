using Microsoft.AspNetCore.Http;
using RedisLocking.AspNetCore.Values;
using RedisLocking.Core.Attributes.Policies;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Reads the key of a request from where <see cref="IdempotencyPolicy.Key"/> says.</summary>
internal sealed class KeyTemplate
{
    private readonly bool _isRequired;

    /// <exception cref="FormatException">The template is wrong.</exception>
    public KeyTemplate(string template, EndpointBindings bindings, bool isRequired)
    {
        Reader = new NameReader([template], bindings, new ValueRules(isRequired ? WhenValueIsMissing.Reject : WhenValueIsMissing.Proceed));
        _isRequired = isRequired;
        if (!Reader.Values.Any())
            throw new FormatException($"Its Key '{template}' has no placeholder, so all requests would have one key. Write it as {{header:x-requestid}}.");
    }

    public NameReader Reader { get; }

    /// <summary>Whether a form that cannot be read counts as one without a key.</summary>
    public bool LeavesBadForms { get; init; }

    public bool IsInForm => Reader.ReadsForm;

    /// <summary>For an optional key that no request has had.</summary>
    public FirstReport NeverFound { get; } = new();

    public bool CouldBeIn(HttpRequest request) => !IsInForm || FormBody.IsForm(request);

    /// <summary>Returns null if the request has no key and needs none.</summary>
    /// <inheritdoc cref="NameReader.Name" path="/exception"/>
    public async ValueTask<string?> ReadAsync(HttpContext context, int maxBodyBytes)
    {
        if (!_isRequired && !CouldBeIn(context.Request))
            return null;

        RequestNames names;
        try
        {
            names = Name(await Reader.ReadAsync(context, maxBodyBytes).ConfigureAwait(false));
        }
        catch (Exception failure) when (failure is UnusableRequestException or BadHttpRequestException && LeavesBadForms && IsInForm && !_isRequired)
        {
            return null; // The application cannot read the form either, and answers that itself.
        }

        if (names.All is not [var key, ..])
            return null;

        NeverFound.TryTake();
        return key.Value;
    }

    // The name of a lock has no braces, but a key may, as in the header. Keys that make a name as they are must keep it, because it is stored.
    private RequestNames Name(RequestValues values)
    {
        try
        {
            return Reader.Name(values);
        }
        catch (LockTemplateValueException)
        {
            return Reader.Name(values with { OfTemplates = [Array.ConvertAll(values.OfTemplates[0], WithoutBraces)] });
        }

        static PlaceholderValue WithoutBraces(PlaceholderValue value) =>
            value with { Text = value.Text?.Replace("{", "%7B", StringComparison.Ordinal).Replace("}", "%7D", StringComparison.Ordinal) };
    }
}
