using RedisLocking.Core.Requests.Policies;

namespace RedisLocking.Core.Requests.Messages;

/// <summary>
/// Describes an invalid placeholder value of a message. The developer needs the type of the message and the remedies, which an HTTP response must not
/// reveal. The exception therefore has an inner exception with the text for the client.
/// </summary>
internal static class MessageValueErrors
{
    /// <summary>Returns an exception that adds the type of the message to the error, and the remedies if the value is missing.</summary>
    public static LockTemplateValueException AddDetails(LockTemplateValueException error, Type messageType)
    {
        // The exception doesn't expose its rule, which is the text between the subject and the final period.
        var subject = $"The value of {error.Placeholder.Text} ";
        var rule = error.Message[subject.Length..^1];
        var remedies = rule == MissingValue.Rule ? $". {MissingValue.Remedies}" : "";
        return new LockTemplateValueException(error.Placeholder, $"in request {messageType.FullName} {rule}{remedies}", error);
    }

    /// <summary>Returns the message of an exception without the text that <see cref="AddDetails"/> has added.</summary>
    public static string GetClientMessage(LockTemplateValueException error) =>
        error.InnerException is LockTemplateValueException original ? original.Message : error.Message;
}
