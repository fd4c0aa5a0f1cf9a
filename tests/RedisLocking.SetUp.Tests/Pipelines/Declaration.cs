using RedisLocking;

#region pipelines-declaration
[assembly: ReadsLockAttributes(AttributePlaces.Messages)]
#endregion
