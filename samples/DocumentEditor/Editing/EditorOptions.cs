namespace DocumentEditor.Editing;

/// <summary>Represents the <c>Editor</c> configuration section.</summary>
public sealed class EditorOptions
{
    /// <summary>Gets or sets how long a document stays locked without a heartbeat. The page sends a heartbeat every third of this time.</summary>
    /// <value>From 1 second to 1 hour. The default is 2 minutes. Don't use less in production, because browsers throttle the timers of
    /// background tabs to once per minute.</value>
    public TimeSpan Ttl { get; set; } = TimeSpan.FromMinutes(2);

    /// <summary>Gets the users who can take over a document from its editor. Only the placeholder authentication uses this list.</summary>
    /// <value>Contains <c>admin</c> and any configured names.</value>
    public IList<string> Administrators { get; } = ["admin"];
}
