namespace Wallet.Pipeline;

public static class ResultResponses
{
    #region wallet-response
    public static IResult ToResponse<T>(this Result<T> result, HttpContext http)
    {
        switch (result)
        {
            case Rejected rejected:
                return Results.Problem(rejected.Reason, statusCode: StatusCodes.Status400BadRequest);
            case Busy busy:
                http.Response.Headers.RetryAfter = $"{Math.Ceiling(busy.RetryAfter.TotalSeconds)}";
                return Results.Problem("Another request is in progress.", statusCode: StatusCodes.Status409Conflict);
            default:
                return Results.Ok(result.Value);
        }
    }
    #endregion
}
