using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.ApiExplorer;
using Microsoft.AspNetCore.Mvc.ModelBinding;
using Microsoft.Extensions.Options;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Idempotency;

namespace RedisLocking.AspNetCore.ApiDescriptions;

/// <summary>
/// Adds the responses of the middleware to the descriptions of all locked and idempotent endpoints, of minimal APIs and
/// controllers. OpenAPI documents are made from these descriptions, by Microsoft.AspNetCore.OpenApi, Swashbuckle and NSwag alike.
/// </summary>
internal sealed class LockedApiDescriptions(IOptions<LockingOptions> options, IOptions<IdempotencyOptions> idempotency) : IApiDescriptionProvider
{
    private static readonly ModelMetadata Text = new EmptyModelMetadataProvider().GetMetadataForType(typeof(string));

    // Runs after the framework's providers (-1000 and -1100), and adds to their descriptions.
    public int Order => -900;

    public void OnProvidersExecuting(ApiDescriptionProviderContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        int[] ofLock = [StatusCodes.Status400BadRequest, options.Value.RejectionStatusCode, StatusCodes.Status503ServiceUnavailable];
        int[] ofKey = [.. ofLock, StatusCodes.Status410Gone, StatusCodes.Status413PayloadTooLarge, StatusCodes.Status422UnprocessableEntity];
        foreach (var description in context.Results)
        {
            var described = new Endpoint(requestDelegate: null, new([.. description.ActionDescriptor.EndpointMetadata, description.ActionDescriptor]), null);
            var metadata = EffectiveLock.WithLockOfRequest(described).Metadata;
            if (EffectiveLock.Of(metadata) is { } locked && IsTakenBy(description.HttpMethod, locked))
                AddProblems(description, ofLock);
            if (IdempotentEndpoints.Effective(metadata) is { } idempotent && (description.HttpMethod is not { } method || IdempotentEndpoint.Includes(method)))
            {
                AddProblems(description, ofKey);
                AddKey(description, IdempotentEndpoints.Policy(metadata, idempotent, idempotency.Value));
            }
        }
    }

    public void OnProvidersExecuted(ApiDescriptionProviderContext context)
    {
        // Everything is done in OnProvidersExecuting.
    }

    private static bool IsTakenBy(string? method, LockedAttribute locked) =>
        method is null || locked.Methods?.Contains(method, StringComparer.OrdinalIgnoreCase) is not false;

    private static void AddProblems(ApiDescription description, int[] statusCodes)
    {
        // The generators assume this answer only as long as there is no other.
        if (description.SupportedResponseTypes.Count == 0)
            description.SupportedResponseTypes.Add(new ApiResponseType { StatusCode = StatusCodes.Status200OK });
        foreach (var statusCode in statusCodes)
        {
            if (!description.SupportedResponseTypes.Any(response => response.StatusCode == statusCode))
                description.SupportedResponseTypes.Add(Problem(statusCode));
        }
    }

    private static void AddKey(ApiDescription description, IdempotencyPolicy policy)
    {
        var headers = policy.Key is { } key ? from one in LockTemplate.Parse(key).Placeholders where one.Source is "header" select one.Path : [KeyHeader.Name];
        var parameters = description.ParameterDescriptions;
        foreach (var name in headers.Except(parameters.Select(static parameter => parameter.Name), StringComparer.OrdinalIgnoreCase).ToList())
            parameters.Add(new() { Name = name, Source = BindingSource.Header, Type = typeof(string), ModelMetadata = Text, IsRequired = policy.RequireKey });
    }

    private static ApiResponseType Problem(int statusCode) => new()
    {
        StatusCode = statusCode,
        Type = typeof(ProblemDetails),
        ApiResponseFormats = [new ApiResponseFormat { MediaType = "application/problem+json" }],
    };
}
