using Microsoft.AspNetCore.Http;
using RedisLocking.AspNetCore.Values;
using RedisLocking.Core.Requests.Messages;

namespace RedisLocking.AspNetCore.Rejections;

/// <summary>Describes why a request is invalid.</summary>
/// <param name="StatusCode">The status code of the response.</param>
/// <param name="Message">The error message. It can include a placeholder or a rule, but never a request value.</param>
/// <param name="Placeholder">The placeholder that the message refers to, if any.</param>
internal sealed record RequestError(int StatusCode, string Message, LockPlaceholder? Placeholder = null)
{
    /// <summary>Gets the message for a browser user, which contains the field name instead of the placeholder: 'email' for <c>{body:user.email}</c>.</summary>
    public string BrowserMessage
    {
        get
        {
            if (Placeholder is not { Text: var text, Path: var path })
                return Message;

            var fieldName = path[(path.LastIndexOf('.') + 1)..];
            return Message.Replace(text, $"'{fieldName}'", StringComparison.Ordinal);
        }
    }

    /// <summary>Creates the error for an exception, or returns null if the request didn't cause the exception.</summary>
    public static RequestError? FromException(Exception failure) => failure switch
    {
        LockTemplateValueException value => new(StatusCodes.Status400BadRequest, MessageValueErrors.GetClientMessage(value), value.Placeholder),
        InvalidRequestException invalid => new(invalid.StatusCode, invalid.Message),
        BadHttpRequestException unreadable => new(unreadable.StatusCode, "The body cannot be read."),
        _ => null,
    };
}
