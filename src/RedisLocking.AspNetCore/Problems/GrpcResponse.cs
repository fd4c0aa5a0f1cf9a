using System.Globalization;
using Microsoft.AspNetCore.Http;

namespace RedisLocking.AspNetCore.Problems;

/// <summary>Rejects a gRPC or gRPC-Web call with a "Trailers-Only" response, which has the status in its headers and no body.</summary>
internal static class GrpcResponse
{
    private const string ContentType = "application/grpc";
    private const string WebContentType = "application/grpc-web";
    private const string WebTextContentType = "application/grpc-web-text";

    public static bool IsGrpcRequest(HttpRequest request) =>
        request.ContentType?.StartsWith(ContentType, StringComparison.OrdinalIgnoreCase) is true;

    public static void Write(HttpContext context, GrpcStatusCode status, string message)
    {
        var response = context.Response;
        response.StatusCode = StatusCodes.Status200OK;
        response.ContentType = GetResponseContentType(context.Request.ContentType!);
        response.Headers.GrpcStatus = ((int)status).ToString(CultureInfo.InvariantCulture);
        response.Headers.GrpcMessage = Uri.EscapeDataString(message);

        // The equivalent of Retry-After. A client with a retry policy waits for this time.
        if (int.TryParse(response.Headers.RetryAfter, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds))
            response.Headers["grpc-retry-pushback-ms"] = (seconds * TimeSpan.MillisecondsPerSecond).ToString(CultureInfo.InvariantCulture);
    }

    // The message format suffix (+proto) is omitted, because the response has no message.
    private static string GetResponseContentType(string requested)
    {
        if (requested.StartsWith(WebTextContentType, StringComparison.OrdinalIgnoreCase))
            return WebTextContentType;

        return requested.StartsWith(WebContentType, StringComparison.OrdinalIgnoreCase) ? WebContentType : ContentType;
    }
}
