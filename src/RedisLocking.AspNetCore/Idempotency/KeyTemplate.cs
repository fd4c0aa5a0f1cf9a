using Microsoft.AspNetCore.Http;
using RedisLocking.AspNetCore.Values;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Reads the key of a request from where <see cref="IdempotencyPolicy.Key"/> says.</summary>
internal sealed class KeyTemplate
{
    private readonly NameReader _reader;
    private readonly bool _isRequired;

    /// <exception cref="FormatException">The template is wrong.</exception>
    public KeyTemplate(string template, EndpointBindings bindings, bool isRequired)
    {
        _reader = new NameReader([template], bindings, isRequired ? WhenValueIsMissing.Reject : WhenValueIsMissing.Proceed);
        _isRequired = isRequired;
        if (!_reader.Values.Any())
            throw new FormatException($"Its Key '{template}' has no placeholder, so all requests would have one key. Write it as {{header:x-requestid}}.");
    }

    public bool IsInForm => _reader.ReadsForm;

    /// <summary>Returns null if the request has no key and needs none.</summary>
    /// <inheritdoc cref="NameReader.ReadAsync" path="/exception"/>
    public async ValueTask<string?> ReadAsync(HttpContext context, int maxBodyBytes)
    {
        if (!_isRequired && IsInForm && !FormBody.IsForm(context.Request))
            return null;
        return (await _reader.ReadAsync(context, maxBodyBytes).ConfigureAwait(false)).All is [var key, ..] ? key.Value : null;
    }
}
