using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.ApiExplorer;
using Microsoft.AspNetCore.Mvc.ModelBinding;
using Microsoft.Extensions.Options;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Idempotency;
using MinimalJsonOptions = Microsoft.AspNetCore.Http.Json.JsonOptions;

namespace RedisLocking.AspNetCore.ApiDescriptions;

/// <summary>
/// Adds the error responses of locked and idempotent endpoints to their API descriptions. Microsoft.AspNetCore.OpenApi, Swashbuckle, and NSwag all
/// generate their documents from these descriptions.
/// </summary>
internal sealed class LockedApiDescriptions(IOptions<LockingOptions> options, IOptions<IdempotencyOptions> idempotency, IOptions<MinimalJsonOptions> json)
    : IApiDescriptionProvider
{
    private static readonly ModelMetadata StringMetadata = new StringModelMetadata();

    // Runs after the framework's providers (-1000 and -1100), and adds to their descriptions.
    public int Order => -900;

    public void OnProvidersExecuting(ApiDescriptionProviderContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        int[] lockStatusCodes = [StatusCodes.Status400BadRequest, options.Value.RejectionStatusCode, StatusCodes.Status503ServiceUnavailable];
        int[] idempotencyStatusCodes =
        [
            .. lockStatusCodes,
            StatusCodes.Status410Gone,
            StatusCodes.Status413PayloadTooLarge,
            StatusCodes.Status422UnprocessableEntity,
        ];
        foreach (var description in context.Results)
        {
            var metadata = GetEndpointMetadata(description);
            if (EffectiveLock.Find(metadata) is { } locked && LocksMethod(locked, description.HttpMethod))
                AddProblems(description, lockStatusCodes);

            var mayBeUnsafeMethod = description.HttpMethod is not { } method || IdempotentEndpoint.IsUnsafeMethod(method);
            if (mayBeUnsafeMethod && IdempotentEndpoints.FindEffectiveAttribute(metadata) is { } idempotent)
            {
                AddProblems(description, idempotencyStatusCodes);
                AddKeyHeaders(description, IdempotentEndpoints.GetPolicy(metadata, idempotent, idempotency.Value));
            }
        }
    }

    public void OnProvidersExecuted(ApiDescriptionProviderContext context)
    {
        // Everything is done in OnProvidersExecuting.
    }

    /// <summary>Returns the metadata of the described endpoint, including a lock that is declared on its request class.</summary>
    private static EndpointMetadataCollection GetEndpointMetadata(ApiDescription description)
    {
        var action = description.ActionDescriptor;
        var metadata = new EndpointMetadataCollection([.. action.EndpointMetadata, action]);
        var endpoint = new Endpoint(requestDelegate: null, metadata, displayName: null);
        return EffectiveLock.AddRequestClassLock(endpoint).Metadata;
    }

    // A description without an HTTP method represents all methods, and so does an attribute without a list of methods.
    private static bool LocksMethod(LockedAttribute locked, string? method) =>
        method is null || locked.Methods is null || locked.Methods.Contains(method, StringComparer.OrdinalIgnoreCase);

    private void AddProblems(ApiDescription description, int[] statusCodes)
    {
        // Document generators assume a 200 response only if no other response is listed, so list it explicitly.
        if (description.SupportedResponseTypes.Count == 0)
            description.SupportedResponseTypes.Add(new ApiResponseType { StatusCode = StatusCodes.Status200OK });
        foreach (var statusCode in statusCodes)
        {
            if (!description.SupportedResponseTypes.Any(response => response.StatusCode == statusCode))
                description.SupportedResponseTypes.Add(CreateProblemResponse(statusCode));
        }
    }

    private static IEnumerable<string> GetKeyHeaderNames(IdempotencyPolicy policy)
    {
        if (policy.Key is null)
            return [KeyHeader.Name];

        return LockTemplate.Parse(policy.Key).Placeholders
            .Where(static placeholder => placeholder.Source is "header")
            .Select(static placeholder => placeholder.Path);
    }

    private static void AddKeyHeaders(ApiDescription description, IdempotencyPolicy policy)
    {
        var headers = GetKeyHeaderNames(policy);
        var parameters = description.ParameterDescriptions;
        var describedNames = parameters.Select(static parameter => parameter.Name);
        var missingHeaders = headers.Except(describedNames, StringComparer.OrdinalIgnoreCase).ToList();
        foreach (var name in missingHeaders)
        {
            parameters.Add(new()
            {
                Name = name,
                Source = BindingSource.Header,
                Type = typeof(string),
                ModelMetadata = StringMetadata,
                IsRequired = policy.RequireKey,
            });
        }
    }

    // With source-generated JSON, a type that the application's options don't include would make the document generator throw.
    private ApiResponseType CreateProblemResponse(int statusCode) => new()
    {
        StatusCode = statusCode,
        Type = json.Value.SerializerOptions.TryGetTypeInfo(typeof(ProblemDetails), out _) ? typeof(ProblemDetails) : null,
        ApiResponseFormats = [new ApiResponseFormat { MediaType = "application/problem+json" }],
    };
}
