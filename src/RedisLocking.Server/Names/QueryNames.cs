namespace RedisLocking.Server.Names;

/// <summary>Endpoint metadata that lists the query parameters that the endpoint reads.</summary>
internal sealed class QueryNames(params string[] names)
{
    /// <summary>Determines whether the endpoint reads a parameter with this name.</summary>
    public bool Contains(string name) => names.Contains(name, StringComparer.OrdinalIgnoreCase);
}
