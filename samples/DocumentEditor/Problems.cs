using Microsoft.AspNetCore.Http.HttpResults;

namespace DocumentEditor;

/// <summary>Creates the error responses as problem details (RFC 9457). The page displays <c>detail</c> unchanged.</summary>
public static class Problems
{
    public static ProblemHttpResult LockedByAnotherUser(string? editor) => Problem(StatusCodes.Status409Conflict,
        "Another user is editing", $"{editor ?? "Another user"} is editing this document.");

    /// <summary>Creates the response for a user whose previous edit is open in another window, or was started by a request whose response was lost.</summary>
    public static ProblemHttpResult LockedBySameUser() => Problem(StatusCodes.Status409Conflict,
        "You are already editing",
        "You have already started an edit of this document. If it's open in another window, continue there.");

    /// <summary>Creates the response for both an expired lease and a rejected fencing token, which have the same effect for the editor.</summary>
    public static ProblemHttpResult EditLost() => Problem(StatusCodes.Status410Gone,
        "You are no longer editing",
        "You are no longer editing this document: the edit timed out or was taken over. Further changes aren't saved. What you typed is still on this page.");

    public static ProblemHttpResult NotYourEdit() => Problem(StatusCodes.Status400BadRequest,
        "The edit handle is not valid", "The handle does not belong to your edit of this document.");

    public static ProblemHttpResult InvalidText() => Problem(StatusCodes.Status400BadRequest,
        "The text is not valid", $"The text must have at most {Documents.Document.MaxLength:N0} characters and must not contain U+0000.");

    public static ProblemHttpResult InvalidUserName() => Problem(StatusCodes.Status400BadRequest,
        "The name is not valid", $"The name must have 1 to {SignIn.UserName.MaxLength} characters and must not contain control characters.");

    public static ProblemHttpResult Unavailable() => Problem(StatusCodes.Status503ServiceUnavailable,
        "Try again", "A required service is unavailable, so the result of the operation is unknown. Try again in a moment.");

    private static ProblemHttpResult Problem(int status, string title, string detail) => TypedResults.Problem(detail, statusCode: status, title: title);
}
