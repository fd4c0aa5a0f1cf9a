using RedisLocking.Server.Settings;
using RedisLocking.Settings;

namespace RedisLocking.Server.ApiKeys;

/// <summary>Represents the access settings in the <c>Service</c> section, which are validated at startup.</summary>
internal sealed class AccessOptions
{
    public static readonly SettingDefinition KeysSetting = new(nameof(ApiKeys), typeof(IList<ApiKeyOptions>), ApiKeyOptions.Settings);

    public static readonly SettingDefinition[] Settings =
        [.. SettingDefinition.FromProperties(typeof(AccessOptions)).Where(setting => setting.Name != nameof(ApiKeys)), KeysSetting];

    /// <summary>Gets or sets the API keys that the service accepts.</summary>
    /// <value>Default: none. Outside of Development, the service fails to start without a key or <see cref="AllowAnonymous"/>.</value>
    public IReadOnlyList<ApiKeyOptions> ApiKeys { get; set; } = [];

    /// <summary>
    /// Gets or sets the path of a JSON file with additional keys, <c>{"ApiKeys": [...]}</c>, such as a mounted secret. The service reloads the file every 5
    /// seconds.
    /// </summary>
    /// <value>Default: none.</value>
    public string? ApiKeysFile { get; set; }

    /// <summary>Gets or sets a value indicating whether requests without an API key have full access.</summary>
    /// <value>Default: false. In Development without keys: true.</value>
    public bool AllowAnonymous { get; set; }

    /// <summary>Reads the settings from a section that <see cref="SettingsReader"/> has validated.</summary>
    public void Read(IConfigurationSection service)
    {
        ApiKeys = ApiKeyOptions.ReadAll(service.GetSection(nameof(ApiKeys)));
        ApiKeysFile = service[nameof(ApiKeysFile)];
        AllowAnonymous = bool.TryParse(service[nameof(AllowAnonymous)], out var isAllowed) && isAllowed;
    }
}
