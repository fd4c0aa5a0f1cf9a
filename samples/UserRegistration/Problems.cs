using Microsoft.AspNetCore.Http.HttpResults;
using RedisLocking;

namespace UserRegistration;

/// <summary>Creates the error responses as problem details (RFC 9457), each with a distinct <c>type</c>.</summary>
public static class Problems
{
    public const string InProgressType = "urn:redislocking:samples:RegistrationInProgress";
    public const string AlreadyRegisteredType = "urn:redislocking:samples:UserAlreadyRegistered";
    public const string InvalidUserNameType = "urn:redislocking:samples:InvalidUserName";
    public const string UnavailableType = "urn:redislocking:samples:RegistrationUnavailable";

    public static ProblemHttpResult InvalidUserName() => Problem(StatusCodes.Status400BadRequest, InvalidUserNameType,
        "The user name is not valid",
        $"userName must have 1 to {Users.UserName.MaxLength} characters after trimming, and must not contain braces or control characters.");

    public static ProblemHttpResult RegistrationInProgress() => Problem(StatusCodes.Status409Conflict, InProgressType,
        "The registration is in progress", "Another request is registering this user name.");

    public static ProblemHttpResult UserAlreadyRegistered() => Problem(StatusCodes.Status409Conflict, AlreadyRegisteredType,
        "The user is already registered", "A user with this name already exists.");

    public static ProblemHttpResult Unavailable() => Problem(StatusCodes.Status503ServiceUnavailable, UnavailableType,
        "Registration is unavailable", "A required service is unavailable. Try again in a moment.");

    /// <summary>Replaces the library's problem details for a rejected request with this API's equivalents.</summary>
    public static ValueTask CustomizeRejection(LockRejectedContext rejected)
    {
        ArgumentNullException.ThrowIfNull(rejected);
        var problem = rejected.Reason switch
        {
            LockRejectionReason.Conflict => RegistrationInProgress(),
            LockRejectionReason.Unavailable => Unavailable(),
            LockRejectionReason.InvalidRequest => InvalidUserName(),
            _ => null, // Keep the default text for idempotency errors.
        };
        if (problem is not null && problem.StatusCode == rejected.ProblemDetails.Status)
        {
            rejected.ProblemDetails.Type = problem.ProblemDetails.Type;
            rejected.ProblemDetails.Title = problem.ProblemDetails.Title;
            rejected.ProblemDetails.Detail = problem.ProblemDetails.Detail;
        }

        return ValueTask.CompletedTask;
    }

    private static ProblemHttpResult Problem(int status, string type, string title, string detail) =>
        TypedResults.Problem(detail, statusCode: status, title: title, type: type);
}
