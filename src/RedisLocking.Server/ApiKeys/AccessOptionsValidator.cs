using Microsoft.Extensions.Options;

namespace RedisLocking.Server.ApiKeys;

/// <summary>Fails startup if the API keys are invalid, if no caller could use the service, or if anonymous access makes the keys ineffective.</summary>
internal sealed class AccessOptionsValidator(IHostEnvironment environment) : IValidateOptions<AccessOptions>
{
    public ValidateOptionsResult Validate(string? name, AccessOptions options)
    {
        var errors = FindErrors(options).ToList();
        return errors.Count == 0 ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(errors);
    }

    private IEnumerable<string> FindErrors(AccessOptions options)
    {
        var file = options.ApiKeysFile is { Length: > 0 } path ? KeysFile.Read(path) : new KeysFile([], Error: null);
        if (file.Error is { } fileError)
            yield return $"Service:ApiKeysFile, {options.ApiKeysFile}: {fileError}";
        IReadOnlyList<ApiKeyOptions> keys = [.. options.ApiKeys, .. file.Keys];
        foreach (var error in ApiKey.FindErrors(keys))
            yield return error;
        if (keys.Count > 0 && options.AllowAnonymous)
            yield return "Service:AllowAnonymous is true, so the API keys have no effect. Remove the keys or AllowAnonymous.";

        var hasNoKeys = keys.Count == 0 && file.Error is null;
        var requiresKeys = !options.AllowAnonymous && !environment.IsDevelopment();
        if (hasNoKeys && requiresKeys)
        {
            yield return "There are no API keys (Service:ApiKeys, Service:ApiKeysFile), so no client could use the service. "
                + "Create a key with the argument 'create-key' and configure its hash, "
                + "or set Service:AllowAnonymous=true to allow all clients that can reach the service.";
        }
    }
}
