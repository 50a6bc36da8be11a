# On SIGURG, tells aftermath the stack of every thread.
trap("URG") do
  stacks = Thread.list.map do |thread|
    id = thread.native_thread_id if thread.respond_to?(:native_thread_id)
    places = thread.backtrace_locations || []
    frames = places.map { |place| "  from #{place.absolute_path}:#{place.lineno}\n" }
    "Thread nid=#{id}\n#{frames.join}"
  end
  STDERR.syswrite("\n#{stacks.join}End of stacks\n")
end
