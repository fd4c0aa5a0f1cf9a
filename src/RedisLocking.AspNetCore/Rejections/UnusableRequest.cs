using Microsoft.AspNetCore.Http;
using RedisLocking.AspNetCore.Values;

namespace RedisLocking.AspNetCore.Rejections;

/// <summary>Why a request cannot be served as it was sent.</summary>
/// <param name="StatusCode">The status of the refusal.</param>
/// <param name="Why">Names a placeholder or a rule, and never a value.</param>
/// <param name="Placeholder">The placeholder that it names, if any.</param>
internal sealed record UnusableRequest(int StatusCode, string Why, LockPlaceholder? Placeholder = null)
{
    /// <summary>The same for a person, who knows the name of a field but no template.</summary>
    public string WhyForPeople =>
        Placeholder is { Text: var text, Path: var path } ? Why.Replace(text, $"'{path[(path.LastIndexOf('.') + 1)..]}'", StringComparison.Ordinal) : Why;

    /// <summary>Returns null if the failure is not the fault of the request.</summary>
    public static UnusableRequest? Of(Exception failure) => failure switch
    {
        LockTemplateValueException value => new(StatusCodes.Status400BadRequest, value.Message, value.Placeholder),
        UnusableRequestException unusable => new(unusable.StatusCode, unusable.Message),
        BadHttpRequestException unreadable => new(unreadable.StatusCode, "The body cannot be read."),
        _ => null,
    };
}
